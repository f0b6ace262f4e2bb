using ShardStore.Storage.Files;

namespace ShardStore.Cli.Backup;

/// <summary>A temporary directory for decrypted data, which only its owner can enter.</summary>
internal sealed class WorkDirectory : IDisposable
{
    public WorkDirectory(string prefix)
    {
        Path = Directory.CreateDirectory($"{prefix}-{Guid.NewGuid():N}").FullName;
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(Path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    public string Path { get; }

    public void Dispose() => DiskFileSystem.Instance.DeleteDirectory(Path);
}
