using System.Text;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using ShardStore.Storage;

namespace ShardStore.Simulation.Backups;

/// <summary>One key that is written once, or two that are written in one transaction.</summary>
internal sealed record Receipt(string[] Keys)
{
    public long? AcknowledgedMs { get; set; }

    /// <summary>Counts the keys that exist.</summary>
    public int CountIn(Func<byte[], IKeyValueStore> storeOf) => Keys.Select(Encoding.ASCII.GetBytes)
        .Count(key => storeOf(key).TryRead(KeySpace.User, key, new RecordBuffer()));

    public override string ToString() => $"the write of {string.Join(" and ", Keys)}";
}

/// <summary>Writes keys that never change again, so any later state shows exactly which writes it contains.</summary>
internal sealed class ReceiptClient(SimulatedCluster cluster)
{
    private int _run;

    public string Prefix { get; init; } = "receipt";

    public List<Receipt> Receipts { get; } = [];

    public void Start(long pauseMicrosMax) => Write(++_run, pauseMicrosMax);

    public void Stop() => _run++;

    private void Write(int run, long pauseMicrosMax)
    {
        if (run != _run)
            return;
        var world = cluster.World;
        world.Events.After(world.Between(1_000, pauseMicrosMax), () => Write(run, pauseMicrosMax));
        if (cluster.Node(cluster.RandomNode()) is not { IsServing: true } node)
            return;
        var name = $"{Prefix}-{Receipts.Count}";
        var receipt = new Receipt(world.Chance(0.5) ? [name] : [name, $"other-{name}"]);
        Receipts.Add(receipt);
        var connection = new ClientConnection(node, isStandalone: true);
        connection.Send(
            ["MSET", .. receipt.Keys.SelectMany(key => new[] { key, "1" })],
            reply => receipt.AcknowledgedMs = reply is { IsError: false } ? SimulatedClock.TrueMs(world) : null);
        connection.Close();
    }
}
