using System.Text.Json;
using System.Text.Json.Serialization;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;

namespace ShardStore.Cli.Export;

/// <param name="ClusterId">The source.</param>
/// <param name="Target">Its address.</param>
/// <param name="RunIds">The processes of the target that have received the changes so far.</param>
internal sealed record SavedExport(string ClusterId, string Target, string RunIds);

/// <summary>The directory from which an export to a server is resumed. It shows that the target's keys were written by
/// this export, and may be deleted. The position is in the cluster, with the change stream.</summary>
internal sealed class ExportState : IDisposable
{
    private readonly string _directory;
    private readonly string _clusterId;
    private readonly string _target;
    private readonly FileStream _lock;

    public ExportState(string directory, string clusterId, string target)
    {
        (_directory, _clusterId, _target) = (Directory.CreateDirectory(directory).FullName, clusterId, target);
        var saved = Read();
        if (saved is not null && (saved.ClusterId, saved.Target) != (clusterId, target))
        {
            throw new BackupException($"{_directory}: belongs to an export of the cluster {saved.ClusterId} to "
                + $"{saved.Target}; delete it, or choose another directory with --state");
        }
        RunIds = saved?.RunIds;
        _lock = new FileStream(
            Path.Combine(_directory, "export.lock"), FileMode.Create, FileAccess.Write, FileShare.None, 0,
            FileOptions.DeleteOnClose);
    }

    /// <summary>Null until the target has been found empty.</summary>
    public string? RunIds { get; private set; }

    private string StatePath => Path.Combine(_directory, "export.json");

    public void Save(string runIds) => ImportState.WritePortably(StatePath, JsonSerializer.SerializeToUtf8Bytes(
        new SavedExport(_clusterId, _target, RunIds = runIds), ExportJson.Default.SavedExport));

    public void Dispose()
    {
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
