using ShardStore.Raft;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Chooses the directories into which a loop's replicas are copied. A directory is named after its transfer,
/// so a node that has restarted finds what it had received when the sender repeats its offer.</summary>
internal sealed class CopyDirectories(ReplicaHost host)
{
    // A transfer that was given up may still be writing in its directory, so a process uses each name only once.
    private readonly HashSet<string> _used = [];
    private readonly List<string> _kept = [];
    private readonly List<Leftover> _leftovers = [];

    /// <summary>Before the loop runs: keeps a directory that may hold an interrupted copy of one of its shards, and
    /// deletes it later unless that copy continues.</summary>
    public void Keep(string directory) => _kept.Add(directory);

    public void OnAdded(ReplicaGroup group)
    {
        var endMicros = host.NowMicros + (group.Raft.Configuration.Voters is [_] ? 0 : SnapshotSender.SilenceMicrosMax);
        foreach (var directory in _kept.FindAll(group.Identity.Owns))
        {
            _kept.Remove(directory);
            _leftovers.Add(new(directory, group, group.Raft.LastIndex, endMicros));
        }
    }

    /// <summary>The generation for a transfer, and whether its directory may already hold a part of it.</summary>
    public (uint Generation, bool MayResume) For(ReplicaGroup group, SnapshotOffer offer)
    {
        var named = (uint)(((offer.Key.Transfer ^ offer.ContentHash) * 0x9E37_79B9_7F4A_7C15) >> 33);
        var generation = FirstUnused(group, named);
        _leftovers.RemoveAll(leftover => leftover.Directory == group.Identity.DirectoryOf(generation));
        Delete(leftover => leftover.Group == group);
        return (generation, generation == named);
    }

    public uint NextGeneration(ReplicaGroup group)
    {
        Delete(leftover => leftover.Group == group);
        return FirstUnused(group, group.Identity.Generation);
    }

    public void Tick()
    {
        if (_leftovers.Count > 0)
            Delete(IsUseless);
    }

    private uint FirstUnused(ReplicaGroup group, uint generation)
    {
        _used.Add(group.Identity.Directory);
        while (!_used.Add(group.Identity.DirectoryOf(generation)))
            generation++;
        return generation;
    }

    /// <summary>An intact replica that follows the log needs no checkpoint.</summary>
    private bool IsUseless(Leftover leftover) => leftover.Group.Stopped || host.NowMicros > leftover.EndMicros
        || (leftover.Group.Raft.LastIndex > leftover.Last && host.Damage.IsSound(leftover.Group));

    private void Delete(Predicate<Leftover> isChosen)
    {
        foreach (var leftover in _leftovers.FindAll(isChosen))
        {
            _leftovers.Remove(leftover);
            _used.Add(leftover.Directory);
            host.Background.RunNow(
                WorkPriority.Upkeep,
                () => host.Stores.Delete(leftover.Directory),
                failure => host.NoteBackground(leftover.Group, "deleting an interrupted copy", failure));
        }
    }

    private sealed record Leftover(string Directory, ReplicaGroup Group, LogIndex Last, long EndMicros);
}
