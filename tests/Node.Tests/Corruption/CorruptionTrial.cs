using ShardStore.Storage;
using ShardStore.Storage.Encryption;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Node.Tests.Corruption;

/// <summary>A directory in which one file is corrupted, either while its owner runs or while it is stopped.</summary>
internal sealed class CorruptionTrial(int seed, bool isEncrypted) : IDisposable
{
    private string _damage = "nothing corrupted yet";

    public string Folder { get; } = LiveCluster.NewFolder(onDisk: false);

    public Random Random { get; } = new(seed);

    public bool IsRunning => seed % 2 == 0;

    public EncryptionKey? Key { get; } = isEncrypted ? EncryptionKey.Generate() : null;

    public bool WasDetected { get; set; }

    public void Corrupt(ReadOnlySpan<byte> marker = default)
    {
        string[] files = [.. Directory.GetFiles(Folder, "*", SearchOption.AllDirectories)
            .Where(path => new FileInfo(path).Length > 0 && Path.GetFileName(path) != "lock")
            .Order(StringComparer.Ordinal)];
        _damage = FileDamage.Inflict(Random, files[Random.Next(files.Length)], marker);
    }

    /// <summary>Returns false if the action reports corruption, which is the only failure that is allowed.</summary>
    public bool Try(Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (StorageCorruptException corruption)
        {
            Assert.StartsWith(Folder, corruption.File, StringComparison.Ordinal);
            WasDetected = true;
            return false;
        }
    }

    public bool TryScrub(IScrub scrub)
    {
        using (scrub)
            return Try(() => SpinWait.SpinUntil(() => scrub.Read(int.MaxValue) == 0));
    }

    public byte[] NewBytes(int length)
    {
        var bytes = new byte[length];
        Random.NextBytes(bytes.AsSpan(0, Math.Min(length, 256)));
        bytes.AsSpan(Math.Min(length, 256)).Fill((byte)Random.Next(1, 256));
        return bytes;
    }

    public override string ToString() => $"seed {seed}, {(IsRunning ? "running" : "stopped")}, {_damage}";

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}
