using ShardStore.Raft;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Which replica of which group this is and where its data lies. A snapshot goes into the directory of
/// another generation, so that a crash in the middle leaves the old one whole.</summary>
public sealed record ReplicaIdentity(
    ulong Group, ReplicaId Replica, uint Generation, ReadOnlyMemory<byte> FoundingConfiguration)
{
    /// <summary>The store that a standby has replayed before the replica existed.</summary>
    public const uint SeedGeneration = uint.MaxValue;

    public const string SeedPrefix = "standby-";

    public string Directory => DirectoryOf(Generation);

    public string DirectoryOf(uint generation) =>
        generation == SeedGeneration ? SeedDirectoryOf((int)Group) : $"{DirectoryPrefix}{generation}";

    public static string SeedDirectoryOf(int shard) => $"{SeedPrefix}{shard}";

    /// <summary>Whether a directory is that of any generation of this replica.</summary>
    public bool Owns(string directory) => directory.StartsWith(DirectoryPrefix, StringComparison.Ordinal)
        && uint.TryParse(directory.AsSpan(DirectoryPrefix.Length), out _);

    private string DirectoryPrefix => $"g{Group:d5}-r{Replica.Value:x}-";

    public ReplicaState ToState(HardState hardState) =>
        new(Replica, Generation, hardState, FoundingConfiguration);

    public static ReplicaIdentity Of(ulong group, ReplicaState state) =>
        new(group, state.Replica, state.Generation, state.FoundingConfiguration);
}
