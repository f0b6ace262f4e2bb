using ShardStore.Node.Shards.Replication;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Control.Consensus;

/// <summary>Replaces DotNext's directory after the metadata has lost its majority. The new log has one voter, and
/// starts with a snapshot beyond every earlier position and term, so the other nodes follow it as if they had been
/// away.</summary>
internal sealed class OrderReset(ulong position) : IOrderedState
{
    public ulong Position => position;

    /// <summary>Elections are far slower than one per millisecond, so the time exceeds every earlier term.</summary>
    public async Task RunAsync(string path, int self, long nowMs)
    {
        if (Directory.Exists(path))
            Directory.Delete(path, recursive: true);
        using (var files = new OrderDirectory(path))
        {
            var alone = (await files.Members.LoadConfigurationAsync()).Add(OrderMembers.EndPointOf(self));
            await files.Members.SaveConfigurationAsync(alone, 0);
            await using var machine = new OrderMachine(files.Snapshots, this, files.Members);
            await machine.RestoreAsync();
            await using var log = new OrderLog(OrderLog.OptionsFor(path), files, machine, AmpleSpace.Instance);
            await log.InitializeAsync();
            await files.Vote.SetTermAsync(nowMs, clearsVote: true);
            var snapshot = new WholeEntry(new byte[1], nowMs, null, IsConfiguration: false) { IsSnapshot = true };
            await log.AppendAsync(snapshot, (long)position);
        }
        DurableFile.SyncTree(path);
    }

    Task IOrderedState.ApplyAsync(ulong at, byte[] entry, CancellationToken token) =>
        throw new InvalidOperationException("A new log has no entries.");

    Task IOrderedState.SettleAsync(CancellationToken token) => Task.CompletedTask;

    Task IOrderedState.WaitForAsync(ulong at, CancellationToken token) => Task.CompletedTask;

    void IOrderedState.Request(ulong at) => ArgumentOutOfRangeException.ThrowIfNotEqual(at, position);
}
