using Microsoft.Extensions.Logging;
using ShardStore.Storage.Files;
using ShardStore.Storage.Identity;

namespace ShardStore.Node.Hosting;

/// <summary>Notices that a data directory has been copied, so that the copy does not take the continuous backup from
/// an original that merely pauses. The file "origin" records the directory's inode, which a copy of the files changes,
/// and the peer address, which a clone of the volume changes. The address of a single node does not count, because a
/// container gets a new host name whenever it is recreated.</summary>
internal sealed partial class DirectoryOrigin
{
    private readonly NodeRuntime _node;
    private readonly string _path;
    private readonly Dictionary<string, string> _current;
    private volatile bool _isCopy;

    public DirectoryOrigin(NodeRuntime node)
    {
        var options = node.Options;
        (_node, _path) = (node, Path.Combine(options.Dir, "origin"));
        var isSingle = options.Enter is null && (options.FoundingNodes ?? options.Join.Count) <= 1;
        _current = new()
        {
            ["inode"] = DirectoryInode.Describe(options.Dir),
            ["address"] = isSingle ? "" : options.PeerAnnounce.ToString(),
        };
        if (PropertyFile.TryRead(_path) is { } recorded)
            _isCopy = _current.Any(pair => recorded.GetValueOrDefault(pair.Key) != pair.Value);
        else
            Save();
    }

    /// <summary>The directory was copied or moved, and the backup has neither continued nor been stopped since. Any
    /// thread.</summary>
    public bool IsCopy => _isCopy;

    /// <summary>Runs on the first loop.</summary>
    public void Tick(long _)
    {
        if (!_isCopy || !_node.Resp.State.Users.IsCurrent
            || _node.Core.Backup.Progress is not (null or { Problem: null, Windows.Count: > 0 }))
            return;
        _isCopy = false;
        _node.Core.Hosts.First.Background.Run(Save, static _ => { });
    }

    /// <summary>A full disk must not keep the node from starting.</summary>
    private void Save()
    {
        try
        {
            PropertyFile.Write(_path, _current);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            NotRecorded(_node.Logger, failure.Message);
        }
    }

    [LoggerMessage(4096, LogLevel.Warning, "Failed to record the location of the data directory: {Reason}")]
    private static partial void NotRecorded(ILogger logger, string reason);
}
