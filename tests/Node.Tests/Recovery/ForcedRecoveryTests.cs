using System.Buffers;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Recovery;
using ShardStore.Node.Hosting;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage;
using ShardStore.Storage.Files;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Tests.Recovery;

/// <summary>A sealed parent and its closed children, of which only the logs exist.</summary>
public sealed class ForcedRecoveryTests : IDisposable
{
    private static readonly ShardRange[] s_shards = [new(1, 0, 16383), new(2, 0, 8191), new(3, 8192, 16383)];

    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(true, 1)]
    [InlineData(true, 2)]
    [InlineData(false, 1)]
    [InlineData(false, 2)]
    public void The_keys_serve_again_with_higher_versions_even_if_a_crash_repeats_the_order(bool completes, int runs)
    {
        using var log = AppendLog.Open(DiskFileSystem.Instance, Path.Combine(_folder, "log"), new());
        var stores = new RootedStores(new FasterStoreEngine(new StoreOptions()), _folder);
        var batch = new LogBatch();
        foreach (var range in s_shards)
            batch.SetState((ulong)range.Id, IdentityOf(range).ToState(new(new(3), default, default)).Encode());
        byte[][] entries = [Set("a"), Set("b"), ShardLifecycle.EncodeSeal([.. s_shards[1..]]), Set("c")];
        foreach (var (at, entry) in entries.Index())
            batch.Append(1, (ulong)at + 1, tag: 3, (byte)EntryKind.Command, entry);
        log.Commit(batch);
        ShardRecovery[] shards = [.. s_shards.Take(completes ? 3 : 1).Select(range =>
            new ShardRecovery(range, new(range.Id, IdentityOf(range).Replica.Value, 1), LastMs: 1_000)
            {
                IsParent = completes && range.Id == 1,
            })];

        for (var run = 0; run < runs; run++)
            new ForcedRecovery(log, stores, nowMs: 2_000).RecoverShards(new(null, shards, default));

        Assert.All(shards.Where(shard => !shard.IsParent), shard =>
        {
            using var store = stores.Open(IdentityOf(shard.Range).Directory, out var checkpoint);
            var machine = new ShardStateMachine(store, startsClosed: true);
            Assert.Equal((completes ? 1 : 2, true), (store.KeyCount, machine.Lifecycle.IsServing));
            Assert.True(machine.VersionAt(checkpoint!.AppliedIndex) > 1UL << 36);
            Assert.Equal((checkpoint.AppliedIndex, checkpoint.AppliedTerm), log.Base((ulong)shard.Range.Id));
            Assert.Null(ConfigurationCodec.TryDecode(checkpoint.Configuration, out var members));
            Assert.Equal(shard.Replica.Replica, Assert.Single(members.Voters).Value);
        });
    }

    private static ReplicaIdentity IdentityOf(ShardRange range)
    {
        var voters = Enumerable.Range(1, 3)
            .Select(node => BootstrapLayout.ReplicaIdOf((ulong)range.Id, node)).ToArray();
        return new((ulong)range.Id, voters[0], 1, ConfigurationCodec.Encode(new() { Voters = [.. voters] }));
    }

    private static byte[] Set(string key)
    {
        var (request, entry) = (new Invocation { IsWrite = true }, new ArrayBufferWriter<byte>());
        Array.ForEach(["SET", key, "1"], word => request.Arguments.Add(Encoding.ASCII.GetBytes(word)));
        ShardStateMachine.Encode([request], timeMs: 1_000, entry);
        return entry.WrittenSpan.ToArray();
    }
}
