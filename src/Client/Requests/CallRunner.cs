using System.Runtime.CompilerServices;
using ShardStore.Client.Connections;
using ShardStore.Client.Routing;
using ShardStore.Resp;

namespace ShardStore.Client.Requests;

/// <summary>
/// Carries a call through redirects, broken connections and "not now" until it has an answer, or may not go on.
/// A command is sent again only when that cannot apply it twice: it reads, it has an identity, or it was surely not
/// sent before.
/// </summary>
internal sealed class CallRunner(
    ConnectionPool pool, ClusterTopology topology, RetryPolicy retries, ClientOptions options)
{
    private static readonly TimeSpan s_dialUsual = TimeSpan.FromMilliseconds(100);

    /// <summary>The reply; an error that is the command's own is a reply too.</summary>
    /// <exception cref="ClientException">No answer could be had.</exception>
    /// <exception cref="OperationCanceledException">The token fired.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    internal async ValueTask<RespReply> RunAsync(Call call, CancellationToken cancellationToken)
    {
        while (true)
        {
            call.Attempts++;
            var throttles = call.Throttles;
            TimeSpan pause;
            try
            {
                var reply = await TryOnceAsync(call, cancellationToken).ConfigureAwait(false);
                if (!reply.IsError || !TryFollow(call, reply, out pause))
                    return reply;
            }
            catch (ConnectionBrokenException error)
            {
                pause = PauseAfterBreak(call, error);
            }
            catch (ClientException error) when (call.MayHaveRun && !error.MayHaveRun)
            {
                // This try did not get through, but the fate of an earlier one is still open.
                throw call.Failure(error.Kind, error.Message, error);
            }
            // A quota applies on every node, so reading the map would only add to the load.
            if (call.Throttles > throttles)
                await Task.Delay(pause, cancellationToken).ConfigureAwait(false);
            else if (pause > TimeSpan.Zero)
                await PauseAsync(call, pause, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Waits before a retry, and reads the map meanwhile: once it names another owner, whatever is left of the
    /// pause would only make the outage longer.</summary>
    private async Task PauseAsync(Call call, TimeSpan pause, CancellationToken cancellationToken)
    {
        var owner = OwnerOf(call);
        using var early = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var delay = Task.Delay(pause, early.Token);
        // A reading that is over at once belongs to a client that is being disposed.
        for (var reading = topology.RefreshAsync(); !reading.IsCompleted; reading = topology.RefreshAsync())
        {
            await Task.WhenAny(delay, reading).ConfigureAwait(false);
            if (delay.IsCompleted || OwnerOf(call) != owner)
                break;
        }
        cancellationToken.ThrowIfCancellationRequested();
        if (OwnerOf(call) == owner)
            await delay.ConfigureAwait(false);
        await early.CancelAsync().ConfigureAwait(false);
    }

    private NodeAddress? OwnerOf(Call call) =>
        call.FixedNode is null && call.Command.Slot >= 0 ? topology.Map.RouteOf(call.Command.Slot)?.Master : null;

    private NodeAddress? LocalOf(Call call) => topology.Map.RouteOf(call.Command.Slot)?.Local;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RespReply> TryOnceAsync(Call call, CancellationToken cancellationToken)
    {
        var node = ChooseNode(call, out var asReplica);
        var asking = call.AskedNode is not null;
        call.AskedNode = null;
        call.Node = node;
        var connection = await ConnectAsync(call, node, asReplica, cancellationToken).ConfigureAwait(false);
        call.Connection = connection;
        if (call.Transaction is { } transaction
            && await transaction.QueueAsync(connection, asking, cancellationToken).ConfigureAwait(false) is { } result)
            return result;
        await connection.EnterAsync(cancellationToken).ConfigureAwait(false);
        var before = call.MayHaveRun;
        call.MayHaveRun = true;
        try
        {
            asking &= call.Transaction is null;
            var reply = await connection.SendAsync(call.Command, call.Identity, asking, cancellationToken)
                .ConfigureAwait(false);
            call.MayHaveRun = before;
            return reply;
        }
        catch (ConnectionBrokenException error)
        {
            call.MayHaveRun = before || error.MayHaveRun;
            throw;
        }
        catch (ClientException)
        {
            call.MayHaveRun = before;
            throw;
        }
    }

    /// <summary>A node that vanished lets a dial hang for long; meanwhile the map may name who took over.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<NodeConnection> ConnectAsync(
        Call call, NodeAddress node, bool asReplica, CancellationToken cancellationToken)
    {
        var connecting = pool.GetAsync(node, asReplica, call.ConnectionNumber, cancellationToken);
        if (connecting.IsCompleted)
            return await connecting.ConfigureAwait(false);
        var dial = connecting.AsTask();
        var (owner, isLocal) = (OwnerOf(call), asReplica && LocalOf(call) == node);
        await Task.WhenAny(dial, Task.Delay(s_dialUsual, cancellationToken)).ConfigureAwait(false);
        while (!dial.IsCompleted && topology.RefreshAsync() is { IsCompleted: false } reading)
        {
            await Task.WhenAny(dial, reading).ConfigureAwait(false);
            if (!dial.IsCompleted && (OwnerOf(call) != owner || (isLocal && LocalOf(call) != node)))
                throw new ConnectionBrokenException(
                    $"{node} is not responding and another node has taken over", false, null);
        }
        return await dial.ConfigureAwait(false);
    }

    private NodeAddress ChooseNode(Call call, out bool asReplica)
    {
        asReplica = false;
        if (call.AskedNode is { } asked)
            return asked;
        if (call.FixedNode is { } fixedNode)
            return fixedNode;
        if (call.Command.Slot < 0 || topology.Map.RouteOf(call.Command.Slot) is not { } route)
            return topology.AnyNode();
        if (options is { FollowReadWeights: false, Zone: null } || call.Command.Kind != CommandKind.Read
            || call.ConnectionNumber != 0)
            return route.Master;
        topology.RefreshIfOld();
        if (route.Local is not { } local)
            return options.FollowReadWeights ? route.NextReader(out asReplica) : route.Master;
        // Whatever kept the follower from answering, the leader does not depend on it.
        asReplica = call.Attempts == 1;
        return asReplica ? local : route.Master;
    }

    /// <summary>False when the error is the answer.</summary>
    private bool TryFollow(Call call, in RespReply error, out TimeSpan pause)
    {
        pause = TimeSpan.Zero;
        var redirect = Redirect.Parse(error.Bytes.Span, call.Node!.Value);
        switch (redirect.Kind)
        {
            case RedirectKind.None:
                return false;
            case RedirectKind.Moved or RedirectKind.Ask when call.FixedNode is null:
                pause = FollowRedirect(call, redirect, error);
                return true;
            case RedirectKind.TryAgain or RedirectKind.Unknown:
                call.MayHaveRun |= redirect.Kind == RedirectKind.Unknown;
                pause = PauseBeforeRetry(call, error);
                return true;
            case RedirectKind.Throttled or RedirectKind.Overloaded:
                call.LastProblem = error.Text;
                return TryPauseAfterRefusal(call, redirect.Kind, out pause);
            default:
                return false;
        }
    }

    /// <summary>A refused transaction has lost its watches, so a retry would report a conflict that did not happen.
    /// </summary>
    private bool TryPauseAfterRefusal(Call call, RedirectKind kind, out TimeSpan pause)
    {
        var leftMs = call.LastRetryMs - Environment.TickCount64;
        pause = TimeSpan.FromMilliseconds(Math.Min(leftMs, retries.PauseBefore(call.Waits++).TotalMilliseconds));
        if (leftMs <= 0 || !retries.MayTryAgain(call.Attempts - call.Throttles) || call.Transaction?.HasWatches == true)
            return false;
        call.Throttles += kind == RedirectKind.Throttled ? 1 : 0;
        ClientMetrics.OnRetry();
        return true;
    }

    private TimeSpan FollowRedirect(Call call, Redirect redirect, in RespReply error)
    {
        ClientMetrics.OnRedirect();
        call.Redirects++;
        if (redirect.Kind == RedirectKind.Moved)
        {
            topology.Map.Patch(redirect.Slot, redirect.Target);
            topology.RefreshAsync();
        }
        else
        {
            call.AskedNode = redirect.Target;
        }
        call.LastProblem = error.Text;
        if (!retries.MayTryAgain(call.Attempts - call.Throttles))
            throw call.Failure(ClientErrorKind.TooManyRedirects, $"{call.Redirects} redirects, the last {error.Text}");
        return retries.PauseBeforeRedirect(call.Redirects);
    }

    private TimeSpan PauseBeforeRetry(Call call, in RespReply error)
    {
        call.LastProblem = error.Text;
        return NextPause(call) ?? throw call.Failure(ClientErrorKind.Unavailable, error.Text);
    }

    private TimeSpan PauseAfterBreak(Call call, ConnectionBrokenException error)
    {
        call.LastProblem = error.Message;
        return NextPause(call) ?? throw call.Failure(ClientErrorKind.ConnectionFailed, error.Message, error);
    }

    /// <summary>Returns null if the call must fail, and then refreshes the map for later calls. Otherwise the pause
    /// refreshes it, after it has noted the owner that failed.</summary>
    private TimeSpan? NextPause(Call call)
    {
        if (!retries.MayTryAgain(call.Attempts - call.Throttles) || (call.MayHaveRun && !call.IsRepeatable))
        {
            topology.RefreshAsync();
            return null;
        }
        ClientMetrics.OnRetry();
        return retries.PauseBefore(call.Waits++);
    }
}
