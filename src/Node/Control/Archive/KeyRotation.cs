using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive.Objects;

namespace ShardStore.Node.Control.Archive;

/// <summary>Changes the key of a running backup without rewriting its objects. All earlier keys are stored in one
/// object, encrypted with the new key, before any node uses that. The new key then reads the whole history, and an
/// earlier one reads nothing that is written afterward. An interrupted rotation leaves only that unused object.
/// </summary>
internal sealed class KeyRotation
{
    private readonly BackupSettings _running;
    private readonly ObjectCodec _old;
    private readonly ObjectCodec _new;

    private KeyRotation(BackupSettings running, ObjectCodec old, ObjectCodec next) =>
        (_running, _old, _new) = (running, old, next);

    /// <summary>Returns null unless the backup is to continue in the same repository with another key. A key file may
    /// also just have been moved, so that the old path no longer exists.</summary>
    public static KeyRotation? Find(BackupSettings? running, string location, string? keyFile)
    {
        if (running?.Location != location || keyFile is null || !File.Exists(running.KeyFile))
            return null;
        var (old, next) = (ObjectCodec.ReadKey(running.KeyFile), ObjectCodec.ReadKey(keyFile));
        return old.SequenceEqual(next) ? null : new KeyRotation(running, new(old), new(next));
    }

    /// <summary>Makes the repository readable with the new key.</summary>
    public async Task PrepareAsync(CancellationToken stop)
    {
        using var repository = Repository.Open(_running.Location, _running.KeyFile);
        // This proves that the old file still has the key in use.
        if (await repository.TryReadHeadAsync(stop) is null)
            return;
        byte[]? keys;
        try
        {
            keys = await _old.EncodeKeysForAsync(_new, repository.Objects, stop);
        }
        catch (InvalidDataException failure)
        {
            throw new RepositoryException($"the key of {_running.Location} {failure.Message}", failure);
        }
        // A node whose settings still name the old file would otherwise undo the rotation when it restarts.
        await repository.Objects.ReplaceAsync(_new.EarlierKeysName, keys ?? throw new RepositoryException(
            $"this key has been replaced by the one in {_running.KeyFile}; use that file, or a new key"), stop);
    }
}
