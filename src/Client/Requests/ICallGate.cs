using ShardStore.Resp;

namespace ShardStore.Client.Requests;

/// <summary>Accepts the commands of typed keys. The client sends them at once, and a transaction queues them.</summary>
internal interface ICallGate
{
    /// <exception cref="ClientException">The call has failed, or its reply is an error.</exception>
    ValueTask<T> ReadAsync<T>(
        ClientCommand command, Func<RespReply, T> read, TimeSpan? deadline, CancellationToken cancellationToken);

    /// <summary>Runs a write, and returns its outcome instead of throwing.</summary>
    ValueTask<KvResult<T>> WriteAsync<T>(
        ClientCommand command, Func<RespReply, KvResult<T>> read, TimeSpan? deadline,
        CancellationToken cancellationToken);

    /// <summary>Runs a command that the server may block for the given time.</summary>
    ValueTask<RespReply> RunBlockingAsync(
        ClientCommand command, TimeSpan block, TimeSpan? deadline, CancellationToken cancellationToken);
}

internal static class CallOutcomes
{
    internal static KvResult<T> Of<T>(ClientException error) =>
        new(error.MayHaveRun ? KvOutcome.Unknown : KvOutcome.NotDone, default!, error);
}
