using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Interfaces.Server.Snapshots;

/// <summary>Writes the file of SAVE and BGSAVE, one at a time. It replaces the previous file only when it is complete
/// and durable. Thread-safe.</summary>
internal sealed class RdbSaves(ServerState server)
{
    private const long MeasuredBytes = 4 << 20;

    private long _savedAtSeconds = server.Options.Time() / 1_000_000;
    private int _isRunning;
    private volatile bool _hasFailed;

    /// <summary>As in Redis, it begins as the time at which the node started.</summary>
    public long SavedAtSeconds => Interlocked.Read(ref _savedAtSeconds);

    public bool IsRunning => Volatile.Read(ref _isRunning) != 0;

    public bool HasFailed => _hasFailed;

    /// <summary>Returns null if a save is already running.</summary>
    public RunningSave? TryStart(string path, ImmutableArray<ShardRange> shards)
    {
        if (Interlocked.Exchange(ref _isRunning, 1) != 0)
            return null;
        server.Connections.BeginFollowUp();
        var begun = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var ended = Task.Run(() => SaveAsync(path, shards, () => begun.TrySetResult(null)));
        return new RunningSave(Task.WhenAny(begun.Task, ended).Unwrap(), ended);
    }

    private async Task<string?> SaveAsync(string path, ImmutableArray<ShardRange> shards, Action begun)
    {
        var isSaved = false;
        try
        {
            await WriteAsync(path, shards, begun);
            Interlocked.Exchange(ref _savedAtSeconds, server.Options.Time() / 1_000_000);
            isSaved = true;
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FatalStorageException)
        {
            server.Live.Failures.Report("save", failure);
            return $"ERR failed to write {Path.GetFileName(path)}: {failure.Message}";
        }
        finally
        {
            _hasFailed = !isSaved;
            Volatile.Write(ref _isRunning, 0);
            server.Connections.EndFollowUp();
        }
    }

    private async Task WriteAsync(string path, ImmutableArray<ShardRange> shards, Action begun)
    {
        var temporary = path + DurableFile.TemporarySuffix;
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        try
        {
            await using (var file = new FileStream(temporary, options))
            {
                await new RdbSnapshot(server, shards, piece => AppendAsync(file, piece)).WriteAsync(begun);
                file.Flush(flushToDisk: true);
            }
            File.Move(temporary, path, overwrite: true);
            DurableFile.SyncDirectory(DurableFile.ParentOf(path));
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    /// <summary>The file must not take the disk's reserve, which the log and the checkpoints need.</summary>
    private async Task AppendAsync(FileStream file, byte[] piece)
    {
        var space = server.Options.Space;
        if ((file.Position + piece.Length) / MeasuredBytes > file.Position / MeasuredBytes)
            space.Refresh();
        if (space.IsLow || !space.HasRoomFor(piece.Length))
            throw new IOException("the disk is nearly full");
        await file.WriteAsync(piece);
    }
}

/// <summary>Each task gives null, or the error.</summary>
/// <param name="Begun">Completes once the instant that the file shows is fixed.</param>
/// <param name="Ended">Completes once the file is durable.</param>
internal sealed record RunningSave(Task<string?> Begun, Task<string?> Ended);
