using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using ShardStore.Node.Shards.Backup;
using ShardStore.Node.Shards.Routing;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;

namespace ShardStore.Cli.Backup;

/// <summary>backup.json: what makes the files of a directory a backup. Written last, so that it names only what is
/// whole and durable. Its own CRC32C covers every byte of it: it is written again from what was read and must come out
/// the same. For an encrypted backup, the file is an <see cref="EncryptedManifest"/> that contains this one.</summary>
internal sealed partial record BackupManifest
{
    public const string FileName = "backup.json";
    public const string FormatName = "shardstore-backup";
    public const int CurrentVersion = 1;
    private const int EncryptedVersion = 2;

    public string Format { get; init; } = FormatName;
    public int Version { get; init; } = CurrentVersion;
    public required string ClusterId { get; init; }
    public required DateTimeOffset Started { get; init; }
    public required DateTimeOffset Ended { get; init; }

    /// <summary>By slots; together they hold each slot once.</summary>
    public required IReadOnlyList<BackedShard> Shards { get; init; }

    /// <summary>Of this document with an empty text here. 8 hex digits.</summary>
    public string Crc32C { get; init; } = "";

    /// <summary>Null unless the backup is encrypted.</summary>
    [JsonIgnore]
    public EncryptionKey? Key { get; init; }

    public byte[] WriteFile() => Key is null ? Write() : JsonSerializer.SerializeToUtf8Bytes(
        new EncryptedManifest(FormatName, EncryptedVersion, Key.Id, Key.Encrypt(FileName, Write())),
        BackupJson.Default.EncryptedManifest);

    public byte[] Write()
    {
        var unsigned = JsonSerializer.SerializeToUtf8Bytes(
            this with { Crc32C = "" }, BackupJson.Default.BackupManifest);
        var crc = Storage.Files.Crc32C.Compute(unsigned).ToString("x8");
        return JsonSerializer.SerializeToUtf8Bytes(this with { Crc32C = crc }, BackupJson.Default.BackupManifest);
    }

    /// <param name="path">For errors.</param>
    /// <param name="bytes">The whole file.</param>
    /// <param name="key">Must be given exactly if the backup is encrypted.</param>
    public static BackupManifest Read(string path, byte[] bytes, EncryptionKey? key = null)
    {
        try
        {
            if (VersionOf(path, bytes) == EncryptedVersion)
                bytes = Decrypt(path, bytes, key);
            else if (key is not null)
                throw new BackupException($"{path}: this backup is not encrypted, although --key-file was given");
            var manifest = JsonSerializer.Deserialize(bytes, BackupJson.Default.BackupManifest);
            if (manifest is null || !manifest.Write().AsSpan().SequenceEqual(bytes))
                throw new BackupException($"{path}: corrupt or edited: its CRC32C does not match its content");
            manifest.CheckShards(path);
            return manifest with { Key = key };
        }
        catch (JsonException damage)
        {
            throw new BackupException(
                $"{path}: corrupt: invalid JSON in line {damage.LineNumber + 1}", damage);
        }
    }

    public static string FileNameOf(BackupHead head) => $"shard-{head.Shard:d4}-{head.Index}.ssb";

    /// <summary>Before anything else: another format, or a newer version, need not look like this one.</summary>
    private static int VersionOf(string path, byte[] bytes)
    {
        using var document = JsonDocument.Parse(bytes);
        var root = document.RootElement;
        if (root.ValueKind != JsonValueKind.Object || !root.TryGetProperty("format", out var format)
            || format.ValueKind != JsonValueKind.String || !format.ValueEquals(FormatName))
        {
            throw new BackupException($"{path}: not a ShardStore backup: \"format\" must be \"{FormatName}\"");
        }
        if (!root.TryGetProperty("version", out var version) || version.ValueKind != JsonValueKind.Number
            || !version.TryGetInt32(out var number) || number < 1)
            throw new BackupException($"{path}: corrupt: \"version\" must be a number from 1");
        return number <= EncryptedVersion ? number : throw new StorageVersionException(path, number, EncryptedVersion);
    }

    private static byte[] Decrypt(string path, byte[] bytes, EncryptionKey? key)
    {
        if (JsonSerializer.Deserialize(bytes, BackupJson.Default.EncryptedManifest)
            is not { KeyId: { } keyId, Content: { } content })
            throw new BackupException($"{path}: corrupt: version {EncryptedVersion} needs \"keyId\" and \"content\"");
        if (key?.Id != keyId)
        {
            throw new BackupException($"{path}: this backup is encrypted with key {keyId}; "
                + (key is null ? "pass that key with --key-file" : $"--key-file has key {key.Id}"));
        }
        return key.TryDecrypt(FileName, content)
            ?? throw new BackupException($"{path}: corrupt or edited: its authentication tag does not match");
    }

    private void CheckShards(string path)
    {
        var next = 0;
        foreach (var shard in Shards)
        {
            if (shard is null || !ContentHash().IsMatch(shard.ContentHash))
                throw new BackupException($"{path}: a shard without a content hash of 16 hex digits");
            if (!ShardFile().IsMatch(shard.File))
                throw new BackupException($"{path}: file '{shard.File}': must be shard-N-INDEX.ssb");
            if (shard.FirstSlot != next || shard.LastSlot < next)
                throw new BackupException($"{path}: shard {shard.Shard} must begin with slot {next}");
            next = shard.LastSlot + 1;
        }
        if (next != ShardMap.SlotCount)
            throw new BackupException($"{path}: slots {next} to {ShardMap.SlotCount - 1} are in no shard");
    }

    [GeneratedRegex(@"^shard-\d{4,10}-\d{1,20}\.ssb\z")]
    private static partial Regex ShardFile();

    [GeneratedRegex(@"^[0-9a-f]{16}\z")]
    private static partial Regex ContentHash();
}

/// <summary>Releases before 1.6.0 reject its version.</summary>
internal sealed record EncryptedManifest(string Format, int Version, string KeyId, byte[] Content);
