using System.Diagnostics;
using System.Net.Sockets;
using ShardStore.Client;
using ShardStore.Client.Routing;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>One worker's way to the cluster: sends a batch to the nodes that own its keys, follows redirects, opens
/// connections again, and tells what became of each operation. Then the next batch follows.</summary>
internal sealed class BenchExchange(IBenchCommands commands, BenchTarget target, BenchLoop loop) : IDisposable
{
    private const int TriesMax = 16;

    /// <summary>A server that refuses everything at once must not be hammered; it would only hide its recovery.
    /// </summary>
    private static readonly long s_pauseTicks = Stopwatch.Frequency / 200;

    private readonly Dictionary<NodeAddress, BenchConnection> _connections = [];
    private readonly List<BenchConnection> _written = [];
    private readonly long _patienceTicks = target.ReplyTimeoutMs * Stopwatch.Frequency / 1000;
    private BenchConnection? _last;
    private List<BenchOperation> _batch = [];
    private List<BenchOperation> _redirected = [];
    private long _sentAt;
    private bool _isOut;
    private int _open;
    private bool _inTrouble;

    /// <summary>Sends what is due, or tells the loop when to come back.</summary>
    internal void Begin(long now)
    {
        _batch.Clear();
        var again = commands.Gather(_batch, now);
        // A time that was rounded down to the present would make the loop ask again without reading the clock.
        if (_batch.Count == 0)
            loop.WakeAt(this, Math.Max(again, now + 1));
        else
            Send(now);
    }

    /// <summary>Once every operation of the batch has an outcome: redirected ones again, else the next batch.</summary>
    internal void GoOn(long now)
    {
        if (!_isOut || _open > 0)
            return;
        _isOut = false;
        if (_redirected.Count > 0)
        {
            (_batch, _redirected) = (_redirected, _batch);
            _redirected.Clear();
            Send(now);
            return;
        }
        if (!_inTrouble)
        {
            Begin(now);
            return;
        }
        _inTrouble = false;
        target.Topology.RefreshSoon();
        loop.WakeAt(this, now + s_pauseTicks);
    }

    internal void OnReply(BenchConnection connection, in BenchOperation operation, in BenchReply reply, long now)
    {
        // The answer to a login or an ASKING belongs to no operation.
        if (operation.DueTimestamp == 0)
            return;
        _open--;
        if (reply.IsError)
            OnErrorReply(connection, operation, reply.Bytes);
        else
            commands.OnDone(operation, reply, MicrosBetween(operation.DueTimestamp, now));
    }

    internal void OnBroken(BenchConnection connection, string text)
    {
        foreach (var operation in connection.TakeUnanswered())
        {
            if (operation.DueTimestamp != 0)
                Fail(operation, connection.HasSent ? text : "no connection", connection.HasSent);
        }
        if (!connection.HasSent)
            target.Topology.ForgetAddress(connection.Address);
        target.Tally.OnReconnect();
        _inTrouble = true;
        _connections.Remove(connection.Address);
        _last = null;
        connection.Dispose();
    }

    /// <summary>Gives up a batch that has waited too long.</summary>
    internal void CheckPatience(long now)
    {
        if (_open == 0 || now - _sentAt < _patienceTicks)
            return;
        foreach (var connection in _connections.Values.Where(connection => connection.IsWaiting).ToArray())
            OnBroken(connection, "no reply in time");
        GoOn(now);
    }

    public void Dispose()
    {
        foreach (var connection in _connections.Values)
            connection.Dispose();
    }

    private void Send(long now)
    {
        _isOut = true;
        _sentAt = now;
        _open = _batch.Count;
        foreach (var operation in _batch)
            Queue(operation);
        foreach (var connection in _written)
        {
            if (!connection.TrySend())
                OnBroken(connection, "connection broke");
        }
        _written.Clear();
        // Else replies bring it on.
        if (_open == 0)
            GoOn(now);
    }

    private void Queue(in BenchOperation operation)
    {
        var node = operation.AskedNode ?? commands.Endpoint ?? target.Topology.OwnerOf(commands.SlotOf(operation.Key));
        // Neighbours in a batch mostly go to the same node.
        var connection = _last is { } last && last.Address == node ? last : ConnectionTo(node);
        if (connection is null)
        {
            _inTrouble = true;
            Fail(operation, "no connection", mayHaveRun: false);
            return;
        }
        _last = connection;
        if (connection.Output.Length == 0)
            _written.Add(connection);
        if (operation.AskedNode is not null)
        {
            connection.Output.WriteArrayHeader(1);
            connection.Output.WriteBulk("ASKING"u8);
            connection.Expect(default);
        }
        commands.Write(operation, connection.Output);
        connection.Expect(operation);
    }

    /// <summary>Null when the node refuses.</summary>
    private BenchConnection? ConnectionTo(NodeAddress node)
    {
        if (_connections.TryGetValue(node, out var connection))
            return connection;
        try
        {
            connection = new BenchConnection(
                node, target.Topology.EndpointOf(node), this, loop, target.Topology.Tls);
        }
        catch (SocketException)
        {
            return null;
        }
        _connections[node] = connection;
        if (target.Topology.Login is { } login)
        {
            login.Write(connection.Output);
            connection.Expect(default);
            _written.Add(connection);
        }
        return connection;
    }

    private void OnErrorReply(BenchConnection connection, in BenchOperation operation, ReadOnlySpan<byte> error)
    {
        var redirect = Redirect.Parse(error, connection.Address);
        if (redirect.Kind == RedirectKind.Moved)
        {
            target.Tally.OnMoved();
            target.Topology.Patch(redirect.Slot, redirect.Target);
            // The shard's other slots have moved too, and their old node may be gone before they are used again.
            target.Topology.RefreshSoon();
        }
        else if (redirect.Kind == RedirectKind.Ask)
        {
            target.Tally.OnAsked();
        }
        if (redirect.Kind is RedirectKind.Moved or RedirectKind.Ask && operation.Tries < TriesMax)
        {
            NodeAddress? asked = redirect.Kind == RedirectKind.Ask ? redirect.Target : null;
            _redirected.Add(operation with { Tries = operation.Tries + 1, AskedNode = asked });
            return;
        }
        _inTrouble = true;
        target.Tally.OnErrorReply(error);
        commands.OnFailed(operation, mayHaveRun: redirect.Kind is RedirectKind.None or RedirectKind.Unknown);
    }

    private void Fail(in BenchOperation operation, string text, bool mayHaveRun)
    {
        _open--;
        target.Tally.OnError(text);
        commands.OnFailed(operation, mayHaveRun);
    }

    private static long MicrosBetween(long from, long to) => (long)((to - from) * 1e6 / Stopwatch.Frequency);
}
