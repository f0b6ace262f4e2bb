namespace ShardStore.Storage.Files;

/// <summary>Deletes directories whose files may still be open. NFS and FUSE do not delete such a file, but give it a
/// hidden name until it is closed, and its directory cannot be removed before that. Such a directory is renamed, so
/// that its name is free at once, and removed later.</summary>
/// <param name="unlink">Deletes one file.</param>
internal sealed class DirectoryRemover(Action<string> unlink)
{
    private const string LeftoverPrefix = ".deleted-";

    /// <summary>Further leftovers are removed only when the node starts again.</summary>
    private const int LeftoversMax = 1024;

    private readonly Lock _gate = new();
    private readonly List<string> _leftovers = [];

    /// <summary>Whether a directory entry is only what remains of a deleted file or directory.</summary>
    public static bool IsLeftover(string path) => Path.GetFileName(path) is var name
        && (name.StartsWith(".nfs", StringComparison.Ordinal)
            || name.StartsWith(".fuse_hidden", StringComparison.Ordinal)
            || name.StartsWith(LeftoverPrefix, StringComparison.Ordinal));

    public void Remove(string directory)
    {
        if (IsLeftover(directory))
        {
            Remember(directory);
        }
        else if (!TryRemove(new DirectoryInfo(directory)))
        {
            // The new name is unique, so a later attempt cannot hit a directory that is in use.
            string leftover = Path.Combine(DurableFile.ParentOf(directory), $"{LeftoverPrefix}{Guid.NewGuid():N}");
            Directory.Move(directory, leftover);
            Remember(leftover);
        }
        // The reclaimer first closes the files that it holds. Readers may hold others until a later call.
        bool hasLeftovers;
        lock (_gate)
            hasLeftovers = _leftovers.Count > 0;
        if (hasLeftovers)
            Reclaimer.Queue(RemoveLeftovers);
    }

    private void Remember(string leftover)
    {
        lock (_gate)
        {
            if (_leftovers.Count < LeftoversMax)
                _leftovers.Add(leftover);
        }
    }

    private void RemoveLeftovers()
    {
        string[] leftovers;
        lock (_gate)
        {
            leftovers = [.. _leftovers];
            _leftovers.Clear();
        }
        foreach (string leftover in leftovers)
        {
            try
            {
                if (Directory.Exists(leftover) && !TryRemove(new DirectoryInfo(leftover)))
                    Remember(leftover);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                Remember(leftover);
            }
        }
    }

    /// <summary>Returns false if open files remain.</summary>
    private bool TryRemove(DirectoryInfo directory)
    {
        bool isEmpty = true;
        foreach (FileSystemInfo entry in directory.GetFileSystemInfos())
        {
            if (IsLeftover(entry.Name))
                isEmpty &= TryRemoveLeftover(entry);
            else if (entry is DirectoryInfo { LinkTarget: null } child)
                isEmpty &= TryRemove(child);
            else
                unlink(entry.FullName);
        }
        return isEmpty && TryRemoveEmpty(directory);
    }

    /// <summary>NFS refuses to delete a hidden file that is still open. One that a crash has left can be deleted.
    /// </summary>
    private bool TryRemoveLeftover(FileSystemInfo entry)
    {
        try
        {
            if (entry is DirectoryInfo { LinkTarget: null } directory)
                return TryRemove(directory);
            unlink(entry.FullName);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static bool TryRemoveEmpty(DirectoryInfo directory)
    {
        try
        {
            directory.Delete();
            return true;
        }
        // The hidden files that caused the failure may have vanished since.
        catch (IOException) when (directory.EnumerateFileSystemInfos().All(entry => IsLeftover(entry.Name)))
        {
            return false;
        }
    }
}
