using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Storage.Encryption;

namespace ShardStore.Cli.Backup;

/// <summary>The users, functions and balancing policy of a backup. The file's name contains the start time in
/// backup.json, so that both always belong to the same backup.</summary>
internal sealed record BackupMetadata
{
    public const string FilePattern = "metadata-*.json";
    private const long FileBytesMax = 16 << 20;

    /// <summary>As in <see cref="UsersView"/>; null if the node was of a release that cannot export them.</summary>
    public required IReadOnlyDictionary<string, string>? Users { get; init; }

    public required JsonElement Policy { get; init; }

    /// <summary>As in <see cref="FunctionsView"/>.</summary>
    public IReadOnlyList<string> Libraries { get; init; } = [];

    /// <summary>The values of CONFIG SET that the cluster stores.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Settings { get; init; }

    /// <summary>Releases before 1.6.0 reject a file with this field, so it is only in a second one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ChangeDefinition>? ChangeStreams { get; init; }

    /// <summary>Of this document with an empty text here. 8 hex digits.</summary>
    public string Crc32C { get; init; } = "";

    public static string FileNameOf(BackupManifest manifest) => string.Create(
        CultureInfo.InvariantCulture, $"metadata-{manifest.Started.UtcDateTime:yyyyMMdd'T'HHmmssfffffff}.json");

    public static string StreamsFileNameOf(BackupManifest manifest) =>
        Path.ChangeExtension(FileNameOf(manifest), "streams.json");

    /// <summary>The most complete one is first. Releases 1.3.0 to 1.5.0 wrote the settings only to full.json.
    /// </summary>
    public static string[] FileNamesOf(BackupManifest manifest) =>
        [StreamsFileNameOf(manifest), Path.ChangeExtension(FileNameOf(manifest), "full.json"), FileNameOf(manifest)];

    public static async Task<BackupMetadata> FetchAsync(Uri admin, CancellationToken stop)
    {
        using var client = new AdminClient(admin);
        var policy = await client.GetAsync("policy", AdminJson.Default.PolicyView, stop);
        var settings = (await client.GetAsync("settings", AdminJson.Default.SettingsView, stop)).Settings;
        return new BackupMetadata
        {
            Users = (await client.GetAsync("users", AdminJson.Default.UsersView, stop)).Users,
            Policy = policy.Document,
            Libraries = (await client.GetAsync("functions", AdminJson.Default.FunctionsView, stop)).Libraries,
            Settings = settings.Count > 0 ? settings : null,
            ChangeStreams = await ChangeStreamRestore.FetchAsync(client, stop),
        };
    }

    /// <summary>Returns null if the backup has no such file, like those of releases before 1.2.0.</summary>
    /// <exception cref="BackupException">The file is corrupt.</exception>
    public static BackupMetadata? Read(string directory, BackupManifest manifest)
    {
        var file = FileNamesOf(manifest)
            .Select(name => new FileInfo(Path.Combine(directory, name))).FirstOrDefault(each => each.Exists);
        if (file is null)
            return null;
        var corrupt = $"{file.FullName}: the file is corrupt or was edited; its checksum does not match";
        try
        {
            var bytes = file.Length <= FileBytesMax ? File.ReadAllBytes(file.FullName) : [];
            bytes = WholeFiles.TryDecode(file.Name, bytes, manifest.Key) ?? [];
            return JsonSerializer.Deserialize(bytes, BackupJson.Default.BackupMetadata) is { } metadata
                && metadata.Write().AsSpan().SequenceEqual(bytes) ? metadata : throw new BackupException(corrupt);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            throw new BackupException(corrupt, failure);
        }
    }

    public byte[] Write()
    {
        var unsigned = JsonSerializer.SerializeToUtf8Bytes(
            this with { Crc32C = "" }, BackupJson.Default.BackupMetadata);
        var crc = Storage.Files.Crc32C.Compute(unsigned).ToString("x8", CultureInfo.InvariantCulture);
        return JsonSerializer.SerializeToUtf8Bytes(this with { Crc32C = crc }, BackupJson.Default.BackupMetadata);
    }
}
