using System.Globalization;
using ShardStore.Storage;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Control.Consensus;

/// <summary>DotNext's files, and their repair when a node starts. A running node works from memory, and only a
/// purge reads them.
/// <para>The vote and the voters are restored from their mirrors. Corrupt entries that the metadata already contains
/// are cut off by a snapshot. Otherwise the log is discarded and fetched again from the leader. The node may have
/// acknowledged entries that it then lacks, so it takes no part in elections until it has caught up. The file
/// "refetching" records that across restarts.</para></summary>
internal sealed class OrderDirectory : IDisposable
{
    /// <summary>With fewer, the others cannot elect a leader without this node.</summary>
    private const int RefetchVotersMin = 3;

    private readonly string _path;
    private readonly MirroredFile _vote;
    private readonly MirroredFile _members;
    private volatile bool _isRefetching;

    public OrderDirectory(string path)
    {
        _path = path;
        DurableFile.CreateDirectories(LogPath);
        DurableFile.CreateDirectories(Snapshots.FullName);
        OrderLogEncryption.FinishConversion(path);
        var (votePath, membersPath) = (Path.Combine(LogPath, "state"), Path.Combine(path, "members"));
        if (new FileInfo(votePath) is { Exists: false } or { Length: 0 })
            DurableFile.Write(votePath, new byte[OrderVote.FileBytes]);
        (_vote, _members) = (new MirroredFile(votePath), new MirroredFile(membersPath));
        (Vote, Members) = (new OrderVote(_vote), new OrderMembers(_members));
        if (_vote.Content.Length != OrderVote.FileBytes)
            throw new StorageCorruptException(votePath, 0, $"{OrderVote.FileBytes} bytes");
        if (!Members.IsWellFormed)
            throw new StorageCorruptException(membersPath, 0, "a list of voters");
        Corruption = _vote.Repaired ?? _members.Repaired;
    }

    /// <inheritdoc cref="OrderSettings.Key"/>
    public EncryptionKey? Key { get; init; }

    public OrderVote Vote { get; }

    public OrderMembers Members { get; }

    public DirectoryInfo Snapshots => new(Path.Combine(_path, "snapshots"));

    /// <summary>What was found at the start. It has been repaired, unless <see cref="IsRefetching"/>.</summary>
    public StorageCorruptException? Corruption { get; private set; }

    public bool IsRefetching => _isRefetching;

    private string LogPath => Path.Combine(_path, "log");

    private string MarkerPath => Path.Combine(_path, "refetching");

    /// <inheritdoc cref="MirroredFile.AddMirrorAsync"/>
    public Task AddMirrorsAsync() => Task.WhenAll(_members.AddMirrorAsync(), _vote.AddMirrorAsync());

    /// <summary>Must be called before the log is opened.</summary>
    /// <param name="position">The metadata on disk has all commands up to here.</param>
    /// <exception cref="StorageCorruptException">The log is corrupt and cannot be repaired.</exception>
    public void RepairLog(long position)
    {
        if (File.Exists(MarkerPath))
        {
            Corruption = new StorageCorruptException(LogPath, 0, "a complete log, but its repair was interrupted");
            DiscardLog();
            return;
        }
        var check = new OrderLogCheck(LogPath, NewestSnapshot());
        if (check.Corruption is { } corruption)
        {
            Corruption = corruption;
            if (check.FindCoveringEntry(position, Members.Version) is not { } entry)
            {
                // The mirror shows that no older release, which would ignore the marker, can open this directory.
                if (!_vote.HasMirror || Members.Voters.Count is > 0 and < RefetchVotersMin)
                    throw corruption;
                DurableFile.Write(MarkerPath, []);
                DiscardLog();
                return;
            }
            WriteSnapshot(entry);
        }
        // The only voter commits whatever it has.
        check.CorrectIndexes(Members.Voters.Count == 1 ? long.MaxValue : Math.Max(position, Members.Version));
    }

    /// <summary>Must be called between <see cref="RepairLog"/> and the opening of the log.</summary>
    public void EncryptLog()
    {
        if (Key is { } key && !OrderLogEncryption.IsDone(_path))
            OrderLogEncryption.Convert(_path, new OrderLogCheck(LogPath, NewestSnapshot()), key);
    }

    /// <summary>Erases the commands up to a position, which the metadata on disk must have. DotNext deletes only whole
    /// files, and never the current one. Returns false if a command remains. No entry may be written meanwhile.
    /// </summary>
    public bool PurgeLog(long position)
    {
        var check = new OrderLogCheck(LogPath, NewestSnapshot());
        // A former voter gets no further entry at which DotNext could take a snapshot.
        if (check.Corruption is null && check.FindLastCoveringEntry(position, Members.Version) is { } entry)
        {
            WriteSnapshot(entry);
            check = new OrderLogCheck(LogPath, NewestSnapshot());
        }
        if (check.Corruption is not null)
            return false;
        DurableFile.SyncDirectory(Snapshots.FullName);
        check.EraseUnused();
        return !check.HasCommandUpTo(position);
    }

    /// <summary>The log durably holds everything that a current leader has.</summary>
    public void OnCaughtUp()
    {
        File.Delete(MarkerPath);
        DurableFile.SyncDirectory(_path);
        _isRefetching = false;
    }

    public void Dispose()
    {
        Members.Dispose();
        _members.Dispose();
        _vote.Dispose();
    }

    /// <summary>DotNext reads every name with a hyphen in that directory, so there must be no temporary file.</summary>
    private void WriteSnapshot(OrderLogCheck.StoredEntry entry)
    {
        File.WriteAllBytes(Path.Combine(Snapshots.FullName, $"{entry.Index}-{entry.Term}"), [1]);
        DurableFile.SyncTree(Snapshots.FullName);
    }

    private void DiscardLog()
    {
        _isRefetching = true;
        File.Delete(Path.Combine(LogPath, "checkpoint"));
        foreach (var pages in Directory.GetDirectories(LogPath))
            Directory.Delete(pages, recursive: true);
        DurableFile.SyncDirectory(LogPath);
    }

    private (long Index, long Term) NewestSnapshot() => Snapshots.EnumerateFiles("*-*")
        .Select(file => Array.ConvertAll(file.Name.Split('-'), part => long.Parse(part, CultureInfo.InvariantCulture)))
        .Select(numbers => (numbers[0], numbers[1])).DefaultIfEmpty().Max();
}
