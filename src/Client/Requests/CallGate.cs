using System.Runtime.CompilerServices;
using ShardStore.Client.Connections;
using ShardStore.Resp;

namespace ShardStore.Client.Requests;

/// <summary>Where calls come in: gives each its deadline, each write its identity, and turns what happened into what
/// the caller was promised (reads throw, writes tell).</summary>
internal sealed class CallGate(
    ClientOptions options, FirstContact contact, CallRunner runner, LanePool lanes, LanePool blocked) : ICallGate
{
    private bool _disposed;

    /// <summary>False when it was closed before.</summary>
    internal bool TryClose() => !Interlocked.Exchange(ref _disposed, true);

    /// <summary>Runs a call that throws when it does not succeed; a write under an identity where the servers know how.
    /// </summary>
    public ValueTask<RespReply> RunAsync(Call call, TimeSpan? deadline, CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed), typeof(ShardStoreClient));
        var limit = LimitOf(deadline);
        return CallWatch.IsOn
            ? RunWatchedAsync(call, limit, cancellationToken)
            : RunAsync(call, limit, cancellationToken);
    }

    public async ValueTask<T> ReadAsync<T>(
        ClientCommand command, Func<RespReply, T> read, TimeSpan? deadline, CancellationToken cancellationToken) =>
        read(await RunAsync(new Call(command), deadline, cancellationToken).ConfigureAwait(false));

    public async ValueTask<KvResult<T>> WriteAsync<T>(
        ClientCommand command, Func<RespReply, KvResult<T>> read, TimeSpan? deadline,
        CancellationToken cancellationToken)
    {
        try
        {
            return read(await RunAsync(new Call(command), deadline, cancellationToken).ConfigureAwait(false));
        }
        catch (ClientException error)
        {
            return CallOutcomes.Of<T>(error);
        }
    }

    internal TimeSpan LimitOf(TimeSpan? deadline)
    {
        var limit = deadline ?? options.Deadline;
        return limit > TimeSpan.Zero && limit <= TimeSpan.FromHours(1) ? limit : throw new ArgumentOutOfRangeException(
            nameof(deadline), limit, $"deadline {limit} is out of range; it must be more than zero and at most 1 h");
    }

    /// <summary>Runs a command on a connection that no other call uses meanwhile. It cannot be canceled once it has
    /// been sent.</summary>
    public async ValueTask<RespReply> RunBlockingAsync(
        ClientCommand command, TimeSpan block, TimeSpan? deadline, CancellationToken cancellationToken)
    {
        var place = await blocked.RentAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var call = new Call(command) { ConnectionNumber = place.Number + 1, Block = block };
            return await RunAsync(call, deadline, CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            blocked.Return(place);
        }
    }

    /// <summary>A method of its own: what the lambda keeps would cost every call an allocation.</summary>
    private ValueTask<RespReply> RunWatchedAsync(Call call, TimeSpan limit, CancellationToken cancellationToken) =>
        CallWatch.RunAsync(call, () => RunAsync(call, limit, cancellationToken));

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RespReply> RunAsync(Call call, TimeSpan limit, CancellationToken cancellationToken)
    {
        ClientMetrics.OnStart();
        using var source = new DeadlineSource(limit + call.Block, cancellationToken);
        call.Begin(limit);
        WriteLane? lane = null;
        try
        {
            await contact.MakeAsync(call, source.Token).ConfigureAwait(false);
            if (call.Command.Kind == CommandKind.Write)
                lane = await lanes.RentAsync(source.Token).ConfigureAwait(false);
            if (lane is not null && contact.AppliesOnce)
                call.Identity = new RequestIdentity(lanes.ClientId, lane.Number, lane.NextRequest());
            var reply = await runner.RunAsync(call, source.Token).ConfigureAwait(false);
            return reply.IsError ? throw call.Refusal(reply) : reply;
        }
        catch (Exception error) when (IsTimeOut(error, cancellationToken))
        {
            throw TimeOut(call, limit, error);
        }
        catch (RespReplyFormatException error)
        {
            throw call.Failure(ClientErrorKind.Protocol, error.Message, error);
        }
        finally
        {
            if (lane is not null)
                lanes.Return(lane);
            ClientMetrics.OnEnd();
        }
    }

    private static bool IsTimeOut(Exception error, CancellationToken callerToken) =>
        error is OperationCanceledException && !callerToken.IsCancellationRequested;

    private ClientException TimeOut(Call call, TimeSpan limit, Exception error)
    {
        if (Volatile.Read(ref _disposed))
            return call.Failure(ClientErrorKind.Disposed, "the client was disposed", error);
        ClientMetrics.OnTimeout();
        return call.TimeOut(limit, lanes.InUse, error);
    }
}
