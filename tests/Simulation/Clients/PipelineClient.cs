using ShardStore.Engine;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Resp;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Clients;

internal enum PipelineMode { Cluster, ReadOnly, Notified, Standalone }

/// <summary>One connection that sends commands without waiting for replies, and records what they did. It repeats
/// nothing, so a command that was refused must never take effect.</summary>
internal sealed class PipelineClient
{
    private readonly SimulatedCluster _cluster;
    private readonly List<PipelinedOperation> _history;
    private readonly PipelineMode _mode;
    private readonly string _name;
    private readonly bool _isStrict;

    // The last successful read and the last successful write of each hash tag.
    private readonly Dictionary<(string Tag, bool IsWrite), PipelinedOperation> _last = [];

    public PipelineClient(
        SimulatedCluster cluster, SimulatedNode node, PipelineMode mode, List<PipelinedOperation> history)
    {
        (_cluster, _mode, _history) = (cluster, mode, history);
        _name = $"connection {World.NextStamp()} ({mode}, node {node.Number})";
        Connection = new ClientConnection(node, isStandalone: mode == PipelineMode.Standalone);
        _isStrict = Connection.IsStandalone && cluster.Shape.PipelineOrder == PipelineOrder.Strict
            && node.Core is { } core && Features.Transactions.IsEnabledAt(core.Routing.Map.Level);
        if (mode == PipelineMode.ReadOnly)
            Connection.Configure("READONLY");
        if (mode != PipelineMode.Notified)
            return;
        Connection.Configure("HELLO", "3");
        Connection.Configure("CLIENT", "MAINT_NOTIFICATIONS", "ON");
    }

    public ClientConnection Connection { get; }

    /// <summary>Both hash tags stay on the same shard for the whole run.</summary>
    public bool TagsShareShard { get; init; }

    public int AnsweredCount { get; private set; }

    private SimulatedWorld World => _cluster.World;

    public void Send(PipelineCommand command)
    {
        var (calledAt, sentMicros) = (World.NextStamp(), World.NowMicros);
        RespReply? queueError = null;
        if (command.Lines.Length > 1)
        {
            foreach (var line in command.Lines.Prepend(["MULTI"]))
                Connection.Send(line, reply => queueError ??= reply is { IsError: true } ? reply : null);
        }
        Connection.Send(command.Lines.Length > 1 ? ["EXEC"] : command.Lines[0], reply =>
        {
            if (queueError is not null && reply is { IsError: false })
                SimulatedWorld.Fail($"{_name}: a transaction was executed after '{queueError}'");
            World.Echo?.WriteLine($"{World.NowMicros / 1e6,10:F6} {_name}: [{calledAt}] {command.Name} = {reply}");
            OnReply(command, calledAt, $"{sentMicros / 1000} ms, {_name}: {command.Name}", queueError ?? reply);
        });
    }

    private static List<KeyValue> ReadsOf(PipelineCommand command, RespReply reply)
    {
        var items = reply.Items.IsEmpty ? [reply] : reply.Items.ToArray();
        if (command.Name == "BLPOP")
            return reply.IsNull ? [] : [PipelineCommands.Element(items[0].Text, items[1].Text)];
        return [.. command.ReadKeys
            .Select((key, at) => new KeyValue(key, items[at].IsNull ? null : items[at].Text.TrimEnd()))
            .Where(read => read.Value is not null || !PipelineCommands.IsVolatile(read.Key))];
    }

    /// <summary>A command for both hash tags is not atomic, and one of its parts can succeed although it fails.
    /// </summary>
    private void OnReply(PipelineCommand command, long calledAt, string description, RespReply? reply)
    {
        string[] tags = [.. command.ReadKeys.Concat(command.Writes.Select(write => write.Key))
            .Select(PipelineCommands.TagOf).Distinct()];
        World.Trace.Add($"{reply}");
        if (reply is { IsError: true, Text: var error } && WasRefused(description, error) && tags.Length == 1)
            return;
        var (isKnown, isWrite) = (reply is { IsError: false }, command.Writes.Length > 0);
        var reads = isKnown ? ReadsOf(command, reply!.Value) : [];
        var parts = Array.ConvertAll(tags, tag => new PipelinedOperation(description)
        {
            CalledAt = calledAt,
            ReturnedAt = isKnown ? World.NextStamp() : long.MaxValue,
            Reads = reads.FindAll(read => PipelineCommands.TagOf(read.Key) == tag),
            Writes = [.. command.Writes.Where(write => PipelineCommands.TagOf(write.Key) == tag)],
            After = [.. _last.Where(last => last.Key.Tag == tag || IsOrderedAcrossTags(last.Key.IsWrite, isWrite))
                .Select(last => last.Value)],
        });
        _history.AddRange(parts);
        if (!isKnown)
        {
            World.Counters.Count("pipelines: unknown outcomes");
            return;
        }
        foreach (var (tag, part) in tags.Zip(parts))
            _last[(tag, isWrite)] = part;
        AnsweredCount++;
        Count(command, reply!.Value, tags);
    }

    /// <summary>With a weaker pipeline-order, only the writes to a shard keep their order.</summary>
    private bool IsOrderedAcrossTags(bool isEarlierWrite, bool isWrite) =>
        _isStrict || (TagsShareShard && (!Connection.IsStandalone || (isEarlierWrite && isWrite)));

    private bool WasRefused(string description, string error)
    {
        if (ErrorReplies.IsUnknownOutcome(error))
            return false;
        var isRedirect = !Connection.IsStandalone && ErrorReplies.RedirectedNode(error) is not null;
        if (!isRedirect && !ErrorReplies.IsRefusal(error, _cluster))
            SimulatedWorld.Fail($"{description} returned '{error}'");
        World.Counters.Count(isRedirect ? "pipelines: redirects" : "pipelines: refusals");
        return true;
    }

    private void Count(PipelineCommand command, RespReply reply, string[] tags)
    {
        var (counters, node) = (World.Counters, Connection.Node);
        counters.Count($"pipelines: {command.Name} on the {(Connection.IsStandalone ? "standalone" : "cluster")} port");
        if (command.Name == "BLPOP")
            counters.Count(reply.IsNull ? "pipelines: pops that timed out" : "pipelines: elements popped");
        if (tags.Length > 1 && node.ShardOf(tags[0]) != node.ShardOf(tags[1]))
            counters.Count("pipelines: commands across shards");
        if (_isStrict && _last.Keys.Any(last => node.ShardOf(last.Tag) != node.ShardOf(tags[0])))
            counters.Count("pipelines: commands ordered across shards");
        if (TagsShareShard)
            counters.Count("pipelines: commands ordered across hash tags");
        if (_mode != PipelineMode.Cluster && node.IsAlive && node.GroupOf(tags[0]) is not { IsReadyLeader: true })
            counters.Count($"pipelines: {_mode} connections answered by a node that does not lead");
    }
}
