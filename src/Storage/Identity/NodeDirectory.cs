using System.Security.Cryptography;
using System.Text;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;
using ShardStore.Storage.Segments;

namespace ShardStore.Storage.Identity;

/// <summary>A node's data directory: locked by this process, and bound to one node of one cluster by its file
/// "identity". On disk: magic u32, version u8, node number u64, cluster id, name and, from version 2, disk id (each
/// length u8, UTF-8), from version 3 the finalized level u8, in version 4 the <see cref="WrappedKey"/> (two texts and a
/// flag), CRC32C u32. Version 3 is written only once there is such a level, because releases before 1.3.0 refuse it,
/// and version 4 only with a key, because releases before 1.6.0 refuse it. What does not fit is refused; nothing is
/// ever overwritten or deleted because of it.</summary>
public sealed class NodeDirectory : IDisposable
{
    private const uint Magic = 0x4449_5353; // "SSID"
    private const byte Version = 4;
    private const byte VersionWithoutKey = 3;
    private const byte VersionWithoutLevel = 2;
    private const byte VersionWithoutDisk = 1;
    private const int DiskIdDigits = 16;
    private const string IdentityName = "identity";

    /// <summary>What may stand in a directory that belongs to nobody yet: what a start that was cut short leaves, and
    /// what a file system's root has.</summary>
    private static readonly string[] Harmless = ["lock", IdentityName + DurableFile.TemporarySuffix, "lost+found"];

    private readonly DirectoryLock _lock;
    private readonly bool _wasFree;

    /// <summary>Different threads raise the level and rotate the key, and neither may undo the other.</summary>
    private readonly Lock _changing = new();

    private NodeDirectory(string path, DirectoryLock taken)
    {
        Path = path;
        _lock = taken;
        Identity = TryReadIdentity(path);
        _wasFree = Identity is null;
    }

    public string Path { get; }

    /// <summary>Null while the directory belongs to nobody.</summary>
    public NodeIdentity? Identity { get; private set; }

    private string IdentityFile => System.IO.Path.Combine(Path, IdentityName);

    /// <summary>Creates the directory where needed, locks it and reads whose it is. One that holds anything but a
    /// node's files is refused and left as it is: a node deletes what it does not know in its own directory.</summary>
    public static NodeDirectory Open(string path)
    {
        Create(path);
        if (TryReadIdentity(path) is null)
            RefuseForeign(path);
        DirectoryLock taken = DirectoryLock.Take(path);
        try
        {
            return new NodeDirectory(path, taken);
        }
        catch (Exception refused) when (refused is IOException or StorageCorruptException)
        {
            taken.Dispose();
            throw;
        }
    }

    /// <summary>Whether an entry of that name may be in a directory that belongs to nobody yet.</summary>
    public static bool IsHarmless(string name) => Harmless.Contains(name) || DirectoryRemover.IsLeftover(name);

    /// <summary>Binds a free directory, or checks that a bound one is this node's. A node number of 0 is replaced by
    /// the one the cluster gave, any other stays for good. The disk id is drawn here, once.</summary>
    public void Bind(NodeIdentity wanted)
    {
        if (Identity is { } found)
        {
            Refuse("cluster id", found.ClusterId, wanted.ClusterId);
            Refuse("node name", found.NodeName, wanted.NodeName);
            if (found.NodeNumber != 0)
                Refuse("node number", found.NodeNumber, wanted.NodeNumber);
        }
        var bound = wanted with
        {
            DiskId = Identity is { DiskId.Length: > 0 } known
                ? known.DiskId
                : RandomNumberGenerator.GetHexString(DiskIdDigits, lowercase: true),
            FinalizedLevel = Identity?.FinalizedLevel ?? wanted.FinalizedLevel,
            Key = Identity?.Key,
        };
        Store(bound);
        // Releases before 1.6.0 created their files with the umask of the shell.
        PrivateFiles.RestrictEntries(Path);
    }

    /// <summary>Records that the directory may hold the formats of <paramref name="level"/> from now on.</summary>
    public void RaiseLevel(int level) =>
        Change(identity => identity with { FinalizedLevel = Math.Max(level, identity.FinalizedLevel) });

    /// <summary>Atomically stores the data key, or replaces it by the same one under another master key. Null
    /// discards it.</summary>
    public void SetKey(WrappedKey? key) => Change(identity => identity with { Key = key });

    /// <summary>For a start that went no further: a directory that was free before it is free again, and so fit for a
    /// node of another cluster.</summary>
    public void GiveBack()
    {
        if (_wasFree)
            Erase();
    }

    /// <summary>Deletes the node's data, so that the directory can be bound again.</summary>
    public void Erase()
    {
        foreach (string file in Directory.GetFiles(Path).Where(file => file != IdentityFile))
        {
            string name = System.IO.Path.GetFileName(file);
            if (!IsHarmless(name))
                File.Delete(file);
        }
        foreach (string directory in Directory.GetDirectories(Path))
        {
            if (!Harmless.Contains(System.IO.Path.GetFileName(directory)))
                DiskFileSystem.UnlinkAll(directory);
        }
        if (!_wasFree)
            DiskFileSystem.Instance.SyncDirectory(Path);
        // Last: what lies in a directory without it is taken for somebody else's.
        File.Delete(IdentityFile);
        Identity = null;
    }

    public void Dispose() => _lock.Dispose();

    private void Change(Func<NodeIdentity, NodeIdentity> change)
    {
        lock (_changing)
            Store(change(Identity!));
    }

    private void Store(NodeIdentity identity)
    {
        if (identity == Identity)
            return;
        DurableFile.Write(IdentityFile, Write(identity));
        Identity = identity;
    }

    private void Refuse<T>(string what, T found, T wanted) where T : IEquatable<T>
    {
        if (!found.Equals(wanted))
            throw new IOException($"data directory {Path}: belongs to {what} {found}, this node is {what} {wanted}");
    }

    private static void Create(string path)
    {
        try
        {
            DurableFile.CreateDirectories(path);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            throw new IOException($"data directory {path}: cannot be created ({refused.Message})", refused);
        }
    }

    private static NodeIdentity? TryReadIdentity(string path)
    {
        string file = System.IO.Path.Combine(path, IdentityName);
        return File.Exists(file) ? Read(path, file, File.ReadAllBytes(file)) : null;
    }

    private static void RefuseForeign(string path)
    {
        string? foreign = Directory.EnumerateFileSystemEntries(path).Select(entry => System.IO.Path.GetFileName(entry))
            .Where(name => !IsHarmless(name))
            .Order(StringComparer.Ordinal).FirstOrDefault();
        if (foreign != null)
        {
            throw new IOException($"data directory {path}: contains '{foreign}' but no '{IdentityName}' file, so it is "
                + "not a node's data directory; use an empty or a new one");
        }
    }

    private static byte[] Write(NodeIdentity identity)
    {
        using MemoryStream bytes = new();
        using BinaryWriter writer = new(bytes);
        writer.Write(Magic);
        byte version = identity.Key is not null ? Version
            : identity.FinalizedLevel > 0 ? VersionWithoutKey : VersionWithoutLevel;
        writer.Write(version);
        writer.Write(identity.NodeNumber);
        WriteText(writer, "cluster id", identity.ClusterId);
        WriteText(writer, "node name", identity.NodeName);
        WriteText(writer, "disk id", identity.DiskId);
        if (version > VersionWithoutLevel)
            writer.Write(checked((byte)identity.FinalizedLevel));
        if (identity.Key is { } key)
        {
            WriteText(writer, "master key id", key.MasterId);
            WriteText(writer, "wrapped key", key.Base64);
            writer.Write(key.IsConverting);
        }
        writer.Flush();
        writer.Write(Crc32C.Compute(bytes.ToArray()));
        writer.Flush();
        return bytes.ToArray();
    }

    private static void WriteText(BinaryWriter writer, string what, string text)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        if (bytes.Length is 0 or > NodeIdentity.TextBytesMax)
        {
            throw new ArgumentException($"{what} \"{text}\" has {bytes.Length} bytes; it must have 1 to "
                + $"{NodeIdentity.TextBytesMax}");
        }
        writer.Write((byte)bytes.Length);
        writer.Write(bytes);
    }

    private static NodeIdentity Read(string path, string file, byte[] bytes)
    {
        const int shortestBytes = sizeof(uint) + 1 + sizeof(ulong) + 2 + 2 + sizeof(uint);
        if (bytes.Length < shortestBytes || BitConverter.ToUInt32(bytes) != Magic)
            throw new StorageCorruptException(file, 0, "the header of an identity file");
        uint crc = Crc32C.Compute(bytes.AsSpan(0, bytes.Length - sizeof(uint)));
        if (crc != BitConverter.ToUInt32(bytes, bytes.Length - sizeof(uint)))
            throw new StorageCorruptException(file, bytes.Length - sizeof(uint), $"CRC32C {crc:x8}");
        byte version = bytes[4];
        if (version is < VersionWithoutDisk or > Version)
        {
            throw new IOException($"data directory {path}: its format is version {version}, this node reads version "
                + $"{VersionWithoutDisk} to {Version}");
        }
        using BinaryReader reader = new(new MemoryStream(bytes));
        reader.BaseStream.Position = sizeof(uint) + 1;
        ulong number = reader.ReadUInt64();
        string cluster = ReadText(reader);
        return new NodeIdentity(cluster, ReadText(reader), number)
        {
            DiskId = version == VersionWithoutDisk ? "" : ReadText(reader),
            FinalizedLevel = version > VersionWithoutLevel ? reader.ReadByte() : 0,
            Key = version > VersionWithoutKey
                ? new WrappedKey(ReadText(reader), ReadText(reader), reader.ReadBoolean()) : null,
        };
    }

    private static string ReadText(BinaryReader reader) => Encoding.UTF8.GetString(reader.ReadBytes(reader.ReadByte()));
}

/// <summary>Who a data directory belongs to.</summary>
/// <param name="ClusterId">Made once when the cluster is; no other cluster has it.</param>
/// <param name="NodeName">The operator's name for the node, as in --id.</param>
/// <param name="NodeNumber">The cluster's number for the node; 0 until it has been given one. Never reused.</param>
public sealed record NodeIdentity(string ClusterId, string NodeName, ulong NodeNumber)
{
    internal const int TextBytesMax = 255;

    /// <summary>Drawn when a directory is bound, so that the same node on another disk, which has forgotten what it
    /// voted for and acknowledged, can be distinguished from the original. 16 hex digits; empty for a directory
    /// that is not bound yet.</summary>
    public string DiskId { get; init; } = "";

    /// <summary>The command level that a release must support to open the directory; 0 until the cluster has been
    /// finalized at one.</summary>
    public int FinalizedLevel { get; init; }

    /// <summary>Null unless the directory is encrypted.</summary>
    public WrappedKey? Key { get; init; }
}
