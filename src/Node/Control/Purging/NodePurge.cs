using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Purging;

/// <summary>The files of a node that a purge has to look at. Both functions may wait for the disk.</summary>
internal sealed record PurgeSeams
{
    public Func<string[]> ListStoreDirectories { get; init; } = () => [];

    /// <summary>Returns the path of the node's RDB file if it was written before a Unix time in milliseconds.</summary>
    public Func<long, string?> FindRdbFile { get; init; } = _ => null;
}

/// <summary>Removes all data that was deleted or overwritten before a purge from this node's files: first from its
/// stores, then from its logs. Each question checks every step again, because moves, splits and repairs bring deleted
/// data back from nodes that are not finished. Nothing of this is stored, so a node that has restarted begins again.
/// Owned by the first loop.</summary>
internal sealed class NodePurge(ReplicaHosts hosts, MetadataAccess access, LoopPurge[] loops, PurgeSeams seams)
{
    private Run _run = new(Id: 0, Position: 0, BeganMs: 0);

    /// <summary>Continues the purge in the stores that belong to no replica. It gets the id and the start time.
    /// </summary>
    public required Func<long, long, StoreProgress> ContinueStandby { get; init; }

    private ReplicaHost Host => hosts.First;

    public void Serve()
    {
        access.Questions.Serve(PurgeQuestions.Continue, Continue);
        access.Questions.Serve(PurgeQuestions.Prepare, (request, done) =>
        {
            var host = hosts.Of((ulong)request.Shard);
            Host.Tell(host, () =>
            {
                var answer = loops[host.Options.Loop].Prepare(request);
                host.Tell(Host, () => done(answer));
            });
        });
    }

    private void Continue(long purge, Action<Answer<PurgeReport>> done)
    {
        if ((access.Meta.State.Cluster?.LastPurge ?? 0) < purge || hosts.Unopened.Count > 0)
        {
            done(new PurgeReport(hosts.Unopened.Count > 0 ? "its stores to open" : "the cluster metadata"));
            return;
        }
        if (purge > _run.Id)
            _run = new Run(purge, access.Meta.Consensus.Applied, Host.Clock.WallMs);
        var run = _run;
        hosts.Collect<StoreProgress>(
            host => [loops[host.Options.Loop].Continue(run.Id)],
            stores => OnStores(run, [.. stores, ContinueStandby(run.Id, run.BeganMs)], done));
    }

    private void OnStores(Run run, StoreProgress[] stores, Action<Answer<PurgeReport>> done)
    {
        var report = new PurgeReport(stores.Select(each => each.WaitsFor).FirstOrDefault(reason => reason is not null))
        {
            ReplicasLeft = stores.Sum(each => each.Left),
            RewrittenBytes = stores.Sum(each => each.RewrittenBytes),
        };
        run.HasBegunLog &= report.WaitsFor is null;
        if ((report.WaitsFor ?? PurgeLog(run) ?? PurgeMetadataLog(run)) is { } waitsFor)
        {
            done(report with { WaitsFor = waitsFor });
            return;
        }
        var used = stores.SelectMany(each => each.Directories);
        Host.Background.Compute(
            () => report with
            {
                WaitsFor = seams.ListStoreDirectories().Except(used).FirstOrDefault() is { } other
                    ? $"the deletion of the directory shards/{other}" : null,
                KeptFile = seams.FindRdbFile(run.BeganMs),
            },
            result => done(result), failure => done(report with { WaitsFor = $"its disk: {failure.Message}" }));
    }

    private string? PurgeLog(Run run)
    {
        // The log needs a new segment, and writes would wait for its room.
        if (!run.HasBegunLog && Host.Space.IsLow)
            return "free disk space";
        if (!run.HasBegunLog)
            Host.Log.BeginPurge();
        run.HasBegunLog = true;
        return Host.Log.IsPurging ? "the rewriting of its Raft log" : null;
    }

    private string? PurgeMetadataLog(Run run)
    {
        if (run is { IsMetadataLogPurged: false, IsPurgingMetadataLog: false })
        {
            run.IsPurgingMetadataLog = true;
            access.Meta.Consensus.Purge(run.Position, isDone =>
            {
                run.IsPurgingMetadataLog = false;
                run.IsMetadataLogPurged = isDone;
            });
        }
        return run.IsMetadataLogPurged ? null : "the erasure of its metadata log";
    }

    /// <param name="Id">The newest purge, which includes all earlier ones.</param>
    /// <param name="Position">The position of the metadata when this node began.</param>
    /// <param name="BeganMs">The time at which it did.</param>
    private sealed record Run(long Id, ulong Position, long BeganMs)
    {
        public bool HasBegunLog { get; set; }
        public bool IsPurgingMetadataLog { get; set; }
        public bool IsMetadataLogPurged { get; set; }
    }
}
