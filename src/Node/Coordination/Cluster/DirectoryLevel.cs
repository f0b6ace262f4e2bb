using ShardStore.Engine;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>The finalized command level that this node's data directory records, or 0. Releases that do not support
/// the level refuse the directory. It is used on the first loop.</summary>
/// <param name="recorded">The level in the directory when the node started.</param>
/// <param name="write">Records a higher level durably. It runs in the background, one call at a time.</param>
public sealed class DirectoryLevel(int recorded, Action<int> write)
{
    private bool _isWriting;

    public int Level { get; private set; } = recorded;

    /// <exception cref="IOException">A later release has finalized the directory.</exception>
    public static void RequireSupported(int level, string path)
    {
        if (level > CommandLevel.Current)
        {
            throw new IOException($"data directory {path}: its cluster was finalized at command level {level}, but "
                + $"release {NodeRelease.Own.Version} supports only level {CommandLevel.Current}; start the newer "
                + "release again");
        }
    }

    /// <summary>Calls <paramref name="done"/> with null once the level is on disk, or else with the reason.</summary>
    public void Raise(int level, IBackground background, Action<string?> done)
    {
        if (level <= Level || _isWriting)
        {
            done(level <= Level ? null : "it is still writing to its data directory");
            return;
        }
        _isWriting = true;
        background.Run(() => write(level), failure =>
        {
            _isWriting = false;
            Level = failure is null ? level : Level;
            done(failure?.Message);
        });
    }
}
