using ShardStore.Engine;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Interfaces.Server.Admission;

/// <summary>Finds out whether bulk loads have the cluster to themselves. Short queues cost them throughput, which is
/// worth it only if some node has a light client. A node asks the others only while its connections wait, and keeps its
/// queues short unless all have answered. The loops may call it, and the first one asks.</summary>
internal sealed class BulkWatch
{
    public const long LightMemoryMicros = 5_000_000;

    /// <summary>The pause between two rounds of questions grows with the cluster, which bounds their rate.</summary>
    private const long PauseMicrosPerNode = 30_000;

    private const long ValidMicros = 1_000_000;

    private static readonly Question<Empty, bool> s_hasLightClients = new(
        ControlKind.HasLightClients, Formats.NoRequest,
        new(has => new() { Ok = true, Index = has ? 1UL : 0 }, wire => wire.Index > 0));

    private long _lightUntilMicros;
    private long _waitingUntilMicros;
    private long _bulkOnlyUntilMicros;
    private long _nextMicros;

    public bool IsBulkOnly(long nowMicros) =>
        nowMicros < Volatile.Read(ref _bulkOnlyUntilMicros) && !HasLightClients(nowMicros);

    public void OnLightClient(long nowMicros) => Extend(ref _lightUntilMicros, nowMicros + LightMemoryMicros);

    public void OnWaiting(long nowMicros) => Extend(ref _waitingUntilMicros, nowMicros + ValidMicros);

    public void Connect(MetadataAccess node)
    {
        node.Questions.Serve(s_hasLightClients, _ => HasLightClients(node.Host.NowMicros));
        node.Host.Ticked += nowMicros => Tick(node, nowMicros);
    }

    /// <summary>Writes rarely, because all loops share the field.</summary>
    private static void Extend(ref long untilMicros, long toMicros)
    {
        if (toMicros - Volatile.Read(ref untilMicros) > ValidMicros / 10)
            Volatile.Write(ref untilMicros, toMicros);
    }

    private bool HasLightClients(long nowMicros) => nowMicros < Volatile.Read(ref _lightUntilMicros);

    private void Tick(MetadataAccess node, long nowMicros)
    {
        if (nowMicros < _nextMicros || nowMicros >= Volatile.Read(ref _waitingUntilMicros)
            || HasLightClients(nowMicros))
            return;
        _nextMicros = long.MaxValue;
        var nodes = node.Routing.Map.Nodes.Select(each => each.Number).Where(each => !node.Routing.IsDown(each));
        node.Questions.Gather(nodes, s_hasLightClients, default, answers =>
        {
            var isBulkOnly = answers.All(each => each.Answer is { Ok: true, Value: false });
            _nextMicros = node.Host.NowMicros + (isBulkOnly ? answers.Length * PauseMicrosPerNode : ValidMicros);
            Volatile.Write(ref _bulkOnlyUntilMicros, isBulkOnly ? _nextMicros + ValidMicros : 0);
        }, timeoutSeconds: 1);
    }
}
