using System.Buffers;
using ShardStore.Engine;
using ShardStore.Node.Shards.Backup;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Control.Archive;

/// <summary>Carries out one <see cref="UploadOrder"/>, in the background and directly from the node's log and
/// checkpoints.</summary>
internal sealed class ArchiveUpload(
    ReplicaHosts hosts, RepositorySession session, UploadOrder order, Action<UploadResult> done)
{
    /// <summary>A backlog is uploaded in several orders, so that a failure loses little work.</summary>
    private const long SegmentBytes = 512L << 20;

    private readonly byte[] _header = new byte[ArchiveRecord.HeaderBytes];
    private UploadResult _result = new();

    private long NowMs => hosts.First.Clock.WallMs;

    public void Start() => session.Run(CheckAsync, OnSuccess(() =>
    {
        if (order.Kind != UploadKind.Entries)
            UploadSnapshots(first: 0);
        else
            hosts.Collect(ReplicaReport.AllOf, UploadEntries);
    }));

    private Action<Exception?> OnSuccess(Action next) => failure =>
    {
        if (failure is null)
            next();
        else
            done(_result with { Problem = failure.Message });
    };

    private void UploadEntries(ReplicaReport[] reports) =>
        session.Run((repository, stop) => UploadAsync(reports, repository, stop), OnSuccess(() => done(_result)));

    private void UploadSnapshots(int first)
    {
        if (order.Snapshots.ElementAtOrDefault(first) is not { } wanted)
        {
            done(_result);
            return;
        }
        new ShardBackups(hosts).Open(wanted.Range.Id, KnownContent.None, answer => hosts.First.Post(() => session.Run(
            (repository, stop) => UploadAsync(wanted, answer, repository, stop),
            OnSuccess(() => UploadSnapshots(first + 1)), answer.Source)));
    }

    private async Task CheckAsync(Repository repository, CancellationToken stop)
    {
        await repository.CheckAsync(order.ClusterId, stop);
        if (order.Kind == UploadKind.Probe)
            await repository.InitializeAsync(order.ClusterId, stop);
    }

    private async Task UploadAsync(ReplicaReport[] reports, Repository repository, CancellationToken stop)
    {
        var replicas = reports.ToDictionary(each => each.Shard);
        using var blob = new BlobWriter(repository, repository.NewName(Repository.Log, order.Sequence));
        var (spans, confirmed) = (new List<LogSpan>(), new List<int>());
        foreach (var wanted in order.Spans)
        {
            // An entry that has not been applied may still be replaced.
            if (replicas.GetValueOrDefault(wanted.Shard) is not { } replica || replica.Applied < wanted.First - 1
                || LogAnchor.At(hosts.First.Log, wanted.Shard, wanted.First - 1) is not { } anchor)
                continue;
            if (wanted.Anchor?.Contradicts(anchor) ?? (anchor.TimeMs > wanted.ArchivedMs && anchor.TimeMs <= NowMs))
            {
                _result = _result with { Diverged = wanted.Shard };
                return;
            }
            confirmed.Add(wanted.Shard);
            if (wanted.First <= wanted.Last)
                spans.Add(await CopyAsync(wanted, replica, blob, stop));
        }
        spans.RemoveAll(span => span.Last < span.First);
        if (spans.Count > 0)
            _result = _result with { Segment = new(await blob.FlushAsync(stop), order.Sequence, [.. spans]) };
        _result = _result with { Confirmed = [.. confirmed] };
    }

    /// <summary>Copies only applied entries, because those are committed and never change.</summary>
    private async Task<LogSpan> CopyAsync(
        LogSpan wanted, ReplicaReport replica, BlobWriter blob, CancellationToken stop)
    {
        var (next, last, bytes) = (wanted.First, Math.Min(wanted.Last, replica.Applied), 0L);
        var isSealed = false;
        foreach (var payload in RaftLogAdapter.Payloads(hosts.First.Log, (ulong)wanted.Shard, after: next - 1))
        {
            if (next > last || bytes > SegmentBytes / order.Spans.Length)
                break;
            isSealed |= EntryCodec.KindOf(payload.Span) == ShardEntryKind.Seal;
            await new ArchiveRecord(wanted.Shard, next++, payload).WriteAsync(blob, _header, stop);
            bytes += ArchiveRecord.HeaderBytes + payload.Length;
        }
        return new LogSpan(wanted.Shard, wanted.First, next - 1)
        {
            Bytes = bytes,
            SealedMs = isSealed ? replica.ClockMs : null,
            Anchor = LogAnchor.At(hosts.First.Log, wanted.Shard, next - 1),
        };
    }

    private async Task UploadAsync(
        SnapshotOrder wanted, BackupAnswer answer, Repository repository, CancellationToken stop)
    {
        if (answer.Source is not { } source)
        {
            _result = answer.Kind == BackupAnswerKind.NotNow ? _result with { Problem = answer.Reason } : _result;
            return;
        }
        var anchor = LogAnchor.At(hosts.First.Log, wanted.Range.Id, source.State.AppliedIndex);
        using var blob = new BlobWriter(repository, repository.NewName(Repository.Snapshots, order.Sequence));
        var chunk = new ArrayBufferWriter<byte>();
        for (var number = 0; number < source.ChunkCount; number++)
        {
            chunk.ResetWrittenCount();
            await hosts.First.Background.RunWhenSpareAsync(WorkPriority.Copy, () => source.ReadChunk(number, chunk));
            var record = new ArchiveRecord(wanted.Range.Id, (ulong)number, chunk.WrittenMemory);
            await record.WriteAsync(blob, _header, stop);
        }
        var added = new ShardBase(source.State.AppliedIndex, Math.Max(source.State.ClockMs, order.TimeMs))
        {
            Snapshot = await blob.FlushAsync(stop),
            ContentHash = source.ContentHash,
            Anchor = anchor,
        };
        var snapshot = new ArchivedSnapshot(wanted.Range, added, order.Sequence, wanted.FollowsGap);
        _result = _result with { Snapshots = [.. _result.Snapshots, snapshot] };
    }
}
