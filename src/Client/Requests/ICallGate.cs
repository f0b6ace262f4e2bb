using ShardStore.Resp;

namespace ShardStore.Client.Requests;

/// <summary>Accepts the commands of typed keys. The client sends them at once, and a transaction queues them.</summary>
internal interface ICallGate
{
    /// <exception cref="ClientException">The call has failed, or its reply is an error.</exception>
    ValueTask<RespReply> RunAsync(Call call, TimeSpan? deadline, CancellationToken cancellationToken);

    /// <summary>The same for a command that the server may block for the given time.</summary>
    ValueTask<RespReply> RunBlockingAsync(
        ClientCommand command, TimeSpan block, TimeSpan? deadline, CancellationToken cancellationToken);
}

internal static class CallOutcomes
{
    /// <summary>Runs a write, and returns its outcome instead of throwing.</summary>
    internal static async ValueTask<KvResult<T>> WriteAsync<T>(
        this ICallGate gate, ClientCommand command, Func<RespReply, KvResult<T>> read, TimeSpan? deadline,
        CancellationToken cancellationToken)
    {
        try
        {
            return read(await gate.RunAsync(new Call(command), deadline, cancellationToken).ConfigureAwait(false));
        }
        catch (ClientException error)
        {
            return Of<T>(error);
        }
    }

    internal static KvResult<T> Of<T>(ClientException error) =>
        new(error.MayHaveRun ? KvOutcome.Unknown : KvOutcome.NotDone, default!, error);
}
