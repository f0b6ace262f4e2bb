using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardStore.Cli.Backup;
using ShardStore.Storage.Files;

namespace ShardStore.Cli.Import;

/// <summary>How far the import of one file or server has come. It may lag behind, because repeating is safe.</summary>
internal sealed record SourcePosition
{
    /// <summary>The keys before this offset of the RDB file have been written.</summary>
    public long CopiedBytes { get; init; }

    public bool IsCopied { get; init; }
    public string ReplicationId { get; init; } = "?";
    public long Offset { get; init; }

    /// <summary>The database that is selected at that offset of the replication stream.</summary>
    public ulong Database { get; init; }
}

internal sealed record SavedImport(
    string ClusterId, ulong? Database, ImmutableDictionary<string, SourcePosition> Sources);

/// <summary>The directory from which an import is resumed. Thread-safe.</summary>
internal sealed class ImportState : IDisposable
{
    private readonly string _directory;
    private readonly bool _isNew;
    private readonly FileStream _lock;
    private readonly SemaphoreSlim _saving = new(1);
    private SavedImport _saved;

    public ImportState(string directory, string clusterId, ulong? database)
    {
        _isNew = !Directory.Exists(directory);
        _directory = Directory.CreateDirectory(directory).FullName;
        // It will hold a snapshot of all data.
        if (_isNew && !OperatingSystem.IsWindows())
            File.SetUnixFileMode(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        _saved = Read() ?? new SavedImport(clusterId, database, []);
        // Earlier releases imported database 0 unless another was named.
        if (_saved.ClusterId != clusterId || (Database != database && (Database, database) is not (0, null)))
        {
            var imported = Database is null ? "all databases" : $"database {Database}";
            throw new BackupException($"{_directory}: belongs to an import of {imported} into the "
                + $"cluster {_saved.ClusterId}; delete it, or choose another directory with --state");
        }
        _lock = new FileStream(
            PathOf("import.lock"), FileMode.Create, FileAccess.Write, FileShare.None, 0, FileOptions.DeleteOnClose);
    }

    /// <inheritdoc cref="ImportOptions.Database"/>
    public ulong? Database => _saved.Database;

    /// <summary>An earlier run has written to the cluster.</summary>
    public bool HasSources => !_saved.Sources.IsEmpty;

    private string StatePath => PathOf("import.json");

    public string PathOf(string name) => Path.Combine(_directory, name);

    public SourcePosition? Find(string source) => _saved.Sources.GetValueOrDefault(source);

    /// <summary>Null forgets the source.</summary>
    public async Task SaveAsync(string source, SourcePosition? position)
    {
        await _saving.WaitAsync();
        try
        {
            var sources = position is null ? _saved.Sources.Remove(source) : _saved.Sources.SetItem(source, position);
            _saved = _saved with { Sources = sources };
            var bytes = JsonSerializer.SerializeToUtf8Bytes(_saved, ImportJson.Default.SavedImport);
            if (!HasSources)
                File.Delete(StatePath);
            else if (OperatingSystem.IsLinux())
                DurableFile.Write(StatePath, bytes);
            else
                WritePortably(StatePath, bytes);
        }
        finally
        {
            _saving.Release();
        }
    }

    public void Dispose()
    {
        _lock.Dispose();
        _saving.Dispose();
        if (_isNew && !Directory.EnumerateFileSystemEntries(_directory).Any())
            Directory.Delete(_directory);
    }

    /// <summary>Like <see cref="DurableFile.Write"/>, except that .NET cannot sync a directory.</summary>
    internal static void WritePortably(string path, byte[] bytes)
    {
        var temporary = path + DurableFile.TemporarySuffix;
        using (var file = File.OpenHandle(
            temporary, FileMode.Create, FileAccess.Write, options: FileOptions.WriteThrough))
            RandomAccess.Write(file, bytes, 0);
        File.Move(temporary, path, overwrite: true);
    }

    private SavedImport? Read()
    {
        try
        {
            return File.Exists(StatePath)
                ? JsonSerializer.Deserialize(File.ReadAllBytes(StatePath), ImportJson.Default.SavedImport) : null;
        }
        catch (JsonException corrupt)
        {
            throw new BackupException($"{StatePath}: the file is corrupt; delete it to start again", corrupt);
        }
    }
}

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(SavedImport))]
internal sealed partial class ImportJson : JsonSerializerContext;
