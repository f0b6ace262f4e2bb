using ShardStore.Client.Connections;
using ShardStore.Resp;

namespace ShardStore.Client.Requests;

/// <summary>The WATCH, MULTI and EXEC of one transaction, on a connection that nothing else uses meanwhile.</summary>
internal sealed class TransactionExchange(CallGate gate, LanePool places, TimeSpan limit)
{
    private WriteLane? _place;
    private IReadOnlyList<ClientCommand> _commands = [];
    private int _watchedSlot = -1;

    /// <summary>The connection that has all the watches. Null if there are none, or if they have been lost.</summary>
    private NodeConnection? _watching;

    /// <summary>The connection on which MULTI has been sent, until EXEC has succeeded.</summary>
    private NodeConnection? _queuing;

    internal bool HasWatches => _watchedSlot >= 0;

    internal async Task WatchAsync(KvBytes[] keys, CancellationToken cancellationToken)
    {
        var isFirst = _watchedSlot < 0;
        if (isFirst)
            _watchedSlot = HashSlot.Of(keys[0].Span);
        var watch = ClientCommand.OnNode(CommandNames.Watch, [.. keys.Select(static key => key.Memory)]);
        var call = new Call(watch with { Slot = _watchedSlot })
        {
            ConnectionNumber = await ConnectionNumberAsync(cancellationToken).ConfigureAwait(false),
        };
        var isIntact = false;
        try
        {
            await gate.RunAsync(call, limit, cancellationToken).ConfigureAwait(false);
            isIntact = isFirst || call.Connection == _watching;
        }
        finally
        {
            if (isIntact)
                _watching = call.Connection;
            else
                Close(_watching, call.Connection);
        }
    }

    /// <summary>Returns the replies of the commands, or null if a watched key may have changed.</summary>
    internal async Task<RespReply> CommitAsync(
        IReadOnlyList<ClientCommand> commands, CancellationToken cancellationToken)
    {
        _commands = commands;
        var slot = commands.Select(static command => command.Slot).Prepend(_watchedSlot).FirstOrDefault(IsSlot, -1);
        var call = new Call(ClientCommand.OnNode(CommandNames.Exec) with { Kind = CommandKind.Other, Slot = slot })
        {
            ConnectionNumber = await ConnectionNumberAsync(cancellationToken).ConfigureAwait(false),
            Transaction = this,
        };
        try
        {
            var replies = await gate.RunAsync(call, limit, cancellationToken).ConfigureAwait(false);
            _queuing = null;
            return replies;
        }
        finally
        {
            Close(_queuing);
        }

        static bool IsSlot(int slot) => slot >= 0;
    }

    /// <summary>Sends MULTI and the commands. Returns null if EXEC may follow, and otherwise the attempt's result.
    /// </summary>
    internal async ValueTask<RespReply?> QueueAsync(NodeConnection connection, bool asking, CancellationToken stop)
    {
        // An earlier attempt has either ended with the reply to its EXEC, or with a broken connection.
        _queuing = null;
        if (HasWatches && connection != _watching)
            return RespReply.Null;
        (_watching, _queuing) = (null, connection);
        try
        {
            // If MULTI were refused, commands that had been sent behind it would run one by one.
            var begun = await connection.CallAsync(ClientCommand.OnNode(CommandNames.Multi), asking, stop)
                .ConfigureAwait(false);
            var refusal = begun.IsError ? begun : await FindRefusalAsync(connection, stop).ConfigureAwait(false);
            if (refusal is not null)
                Close(connection);
            return refusal;
        }
        catch (ConnectionBrokenException broken)
        {
            throw new ConnectionBrokenException(broken.Message, mayHaveRun: false, broken);
        }
    }

    /// <summary>Makes the connection available to the next transaction.</summary>
    internal async ValueTask ReleaseAsync()
    {
        if (_watching is { } connection)
        {
            using var timeout = new CancellationTokenSource(limit);
            var unwatch = connection.CallAsync(ClientCommand.OnNode(CommandNames.Unwatch), asking: false, timeout.Token)
                .AsTask();
            await ((Task)unwatch).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (unwatch is not { IsCompletedSuccessfully: true, Result.IsError: false })
                Close(connection);
        }
        if (_place is not null)
            places.Return(_place);
        (_watching, _place) = (null, null);
    }

    private async Task<RespReply?> FindRefusalAsync(NodeConnection connection, CancellationToken stop)
    {
        var sent = new List<Task<RespReply>>(_commands.Count);
        foreach (var command in _commands)
        {
            await connection.EnterAsync(stop).ConfigureAwait(false);
            sent.Add(connection.SendAsync(command, RequestIdentity.None, asking: false, stop).AsTask());
        }
        var replies = await Task.WhenAll(sent).ConfigureAwait(false);
        return Array.FindIndex(replies, static reply => reply.IsError) is >= 0 and var at ? replies[at] : null;
    }

    private async ValueTask<int> ConnectionNumberAsync(CancellationToken cancellationToken)
    {
        using var timeout = new DeadlineSource(limit, cancellationToken);
        try
        {
            _place ??= await places.RentAsync(timeout.Token).ConfigureAwait(false);
            return -1 - _place.Number;
        }
        catch (OperationCanceledException error) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ClientException(
                ClientErrorKind.Overloaded,
                $"{places.InUse} transactions are open, which is half of LanesMax; dispose each one after its use",
                mayHaveRun: false, error);
        }
    }

    /// <summary>The next transaction must not inherit watches or queued commands.</summary>
    private void Close(params ReadOnlySpan<NodeConnection?> connections)
    {
        foreach (var connection in connections)
        {
            connection?.Break(new IOException("its transaction did not complete"));
            _watching = connection == _watching ? null : _watching;
        }
    }
}
