using System.Text.Json;
using System.Text.Json.Serialization;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;

namespace ShardStore.Cli.Export;

/// <summary>The last entry of the change stream that has been applied.</summary>
internal sealed record StreamPosition(string Id, long Sequence);

/// <summary>The temporary name of a large value that is being written.</summary>
internal sealed record StagedCopy(ulong Database, string Key);

/// <summary>How far an export has come. It may lag behind, because repeating is safe.</summary>
/// <param name="ClusterId">The source.</param>
/// <param name="Target">Its address.</param>
/// <param name="RunIds">The <see cref="TargetStatus.Ids"/> that have received the changes so far, with commas.</param>
internal sealed record SavedExport(string ClusterId, string Target, string RunIds)
{
    /// <summary>The name of the change stream, which stays if the target gets another address.</summary>
    public string? Stream { get; init; }

    public StreamPosition? Position { get; init; }

    /// <summary>The scan in progress.</summary>
    public ScanProgress? Scan { get; init; }

    /// <summary>The scan that follows it. Restarting a scan at each flush could keep it from ever finishing.</summary>
    public ScanProgress? NextScan { get; init; }

    /// <summary>The target's count of evicted keys when the last scan of all keys began.</summary>
    public long Evicted { get; init; }

    /// <summary>The hashes of the function libraries that the export has loaded.</summary>
    public string[]? Libraries { get; init; }

    public StagedCopy? Staged { get; init; }

    /// <summary>The target has been handed over to its clients.</summary>
    public bool IsFinished { get; init; }
}

/// <summary>The directory from which an export to a server is resumed.</summary>
internal sealed class ExportState : IDisposable
{
    private readonly string _directory;
    private readonly FileStream _lock;
    private SavedExport? _saved;

    public ExportState(string directory, string clusterId, string target)
    {
        _directory = Directory.CreateDirectory(directory).FullName;
        Current = (_saved = Read()) ?? new SavedExport(clusterId, target, RunIds: "");
        if (Current.ClusterId != clusterId)
            throw BelongsElsewhere();
        _lock = new FileStream(
            Path.Combine(_directory, "export.lock"), FileMode.Create, FileAccess.Write, FileShare.None, 0,
            FileOptions.DeleteOnClose);
        Written = new WrittenKeys(Path.Combine(_directory, "written-keys"));
    }

    public SavedExport Current { get; set; }

    public WrittenKeys Written { get; }

    /// <summary>True until the target has been found empty.</summary>
    public bool IsNew => _saved is null;

    private string StatePath => Path.Combine(_directory, "export.json");

    public BackupException BelongsElsewhere() => new($"{_directory}: belongs to an export of the cluster "
        + $"{Current.ClusterId} to {Current.Target}; delete it, or choose another directory with --state");

    public void Save()
    {
        if (_saved == Current)
            return;
        ImportState.WritePortably(
            StatePath, JsonSerializer.SerializeToUtf8Bytes(Current, ExportJson.Default.SavedExport));
        _saved = Current;
    }

    public void Dispose()
    {
        Written.Dispose();
        _lock.Dispose();
        if (!Directory.EnumerateFileSystemEntries(_directory).Any())
            Directory.Delete(_directory);
    }

    private SavedExport? Read()
    {
        try
        {
            return File.Exists(StatePath)
                ? JsonSerializer.Deserialize(File.ReadAllBytes(StatePath), ExportJson.Default.SavedExport) : null;
        }
        catch (JsonException corrupt)
        {
            throw new BackupException($"{StatePath}: the file is corrupt; delete it to start again", corrupt);
        }
    }
}

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(SavedExport))]
internal sealed partial class ExportJson : JsonSerializerContext;
