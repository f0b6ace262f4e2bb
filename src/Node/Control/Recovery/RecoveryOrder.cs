using System.Text.Json;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Storage;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Control.Recovery;

/// <summary>One node's part of a recovery. It stays in the data directory until the node has carried it out during a
/// start, so a crash only repeats it.</summary>
/// <param name="Metadata">Is set if this node continues the metadata alone.</param>
/// <param name="Shards">The shards that it continues alone.</param>
/// <param name="Versions">The bound for a shard of which nothing has survived.</param>
internal sealed record RecoveryOrder(RecoverCluster? Metadata, ShardRecovery[] Shards, VersionBound Versions)
{
    public static RecoveryOrder? Read(string directory)
    {
        var path = PathIn(directory);
        try
        {
            return File.Exists(path)
                ? JsonSerializer.Deserialize(File.ReadAllBytes(path), RecoveryJson.Default.RecoveryOrder) : null;
        }
        catch (JsonException failure)
        {
            throw new StorageCorruptException(path, failure.BytePositionInLine ?? 0, "the JSON of a recovery");
        }
    }

    public static void Delete(string directory)
    {
        File.Delete(PathIn(directory));
        DiskFileSystem.Instance.SyncDirectory(directory);
    }

    public void Write(string directory) => DurableFile.Write(
        PathIn(directory), JsonSerializer.SerializeToUtf8Bytes(this, RecoveryJson.Default.RecoveryOrder));

    private static string PathIn(string directory) => Path.Combine(directory, "recovery");
}
