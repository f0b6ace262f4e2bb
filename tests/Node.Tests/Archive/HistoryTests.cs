using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage.Files;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Tests.Archive;

/// <summary>A repository must not accept entries from a disk that was restored from a snapshot, or from a copy.
/// </summary>
public sealed class HistoryTests : IDisposable
{
    private const long NowMs = 1_000_000;

    private static readonly ShardRange s_range = new(1, 0, 16383);

    private static readonly ArchiveCatalog s_catalog = new ArchiveCatalog("c").With(new(0, new(0, NowMs))
    {
        Writer = 7,
        Snapshots =
        [
            new(s_range, new(10, NowMs) { Snapshot = new("s", 1, 1), Anchor = new(1, 8, 123) }, 1, FollowsGap: true),
        ],
    });

    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>A digit is a write at that time, a dash an entry without effect, and a dot a truncated one. A letter
    /// is the first part of a large write, and a plus sign a later part.</summary>
    [Theory]
    [InlineData("12--", "12--", false)]
    [InlineData("12--", "12--34", false)]
    [InlineData("12--", ".2--", false)]
    [InlineData("12--", "....3", false)]
    [InlineData("12--", "13--", true)]
    [InlineData("12--", "13--456", true)]
    [InlineData("12--", "1---", true)]
    [InlineData("12--", ".---", true)]
    [InlineData("..--", "1--3", true)]
    [InlineData("..--", "12--", false)]
    [InlineData("1a++", "1a+++", false)]
    [InlineData("1a++", "..++", false)]
    [InlineData("1a++", "1b++", true)]
    [InlineData("1a++-", "1b++-", true)]
    [InlineData("a2++", "a3++", true)]
    public void Logs_with_equal_terms_and_indexes_are_told_apart(string archived, string live, bool differ)
    {
        using var log = AppendLog.Open(DiskFileSystem.Instance, _folder, new() { SegmentBytes = 64 << 10 });
        var (first, second) = (AnchorOf(1, archived), AnchorOf(2, live));

        Assert.Equal((differ, differ), (first.Contradicts(second), second.Contradicts(first)));
        Assert.True(first.Contradicts(first with { Term = 2 }));

        LogAnchor AnchorOf(int shard, string entries)
        {
            var batch = new LogBatch();
            foreach (var (at, entry) in entries.Index())
            {
                byte[] write = char.IsLetter(entry) || entry == '+'
                    ? EntryParts.Split([(byte)entry, 0], partBytes: 1)[entry == '+' ? 1 : 0].ToArray()
                    : [1, (byte)ShardEntryKind.Commands, (byte)entry, .. new byte[8]];
                batch.Append((ulong)shard, (ulong)at + 1, 1, (byte)EntryKind.Command,
                    entry == '-' ? EntryCodec.Marker : write);
            }
            if (entries.Count('.') is > 0 and var cut)
                batch.SetBase((ulong)shard, (ulong)cut, 1);
            log.Commit(batch);
            return LogAnchor.At(log, shard, (ulong)archived.Length)!;
        }
    }

    [Theory]
    [InlineData(9, 1)]
    [InlineData(10, null)]
    public void A_log_that_ends_before_the_archived_entries_has_diverged(ulong last, int? shard) =>
        Assert.Equal(shard, LogContinuity.FindDiverged(s_catalog, Survey(NowMs, process: 7, last)));

    [Fact]
    public void An_idle_shard_is_complete_only_after_its_log_has_been_compared_since_the_last_restart()
    {
        var planner = new ArchivePlanner(new BackupSettings("/backup", 86_400_000, null, 0));
        foreach (var (timeMs, process) in new[] { (NowMs + 10_000, 7), (NowMs + 20_000, 8) })
        {
            var survey = Survey(timeMs, process);
            var span = Assert.Single(Assert.Single(planner.Plan(s_catalog, survey, [])).Spans);
            Assert.Equal((11UL, 10UL, new LogAnchor(1, 8, 123)), (span.First, span.Last, span.Anchor));
            Assert.DoesNotContain(
                planner.Conclude(s_catalog, survey, []).Watermarks, each => each.TimeMs > timeMs - 5_000);

            var manifest = planner.Conclude(s_catalog, survey, [new() { Confirmed = [1] }]);

            Assert.Equal(timeMs - 2_000, Assert.Single(manifest.Watermarks).TimeMs);
            Assert.Empty(planner.Plan(s_catalog, survey, []));
        }
    }

    [Fact]
    public void A_copy_does_not_write_while_the_original_does()
    {
        var (turn, catalog) = (new WriterTurn(), s_catalog);
        for (var timeMs = NowMs; timeMs < NowMs + 60_000; timeMs += 4_000)
        {
            catalog = catalog.With(new(0, new(0, timeMs)) { Writer = 7 });
            Assert.False(turn.TryTake(catalog, Survey(timeMs + 3_000, process: 8), ownProcess: 8));
        }
        Assert.True(turn.HasRival);
        Assert.True(turn.TryTake(catalog, Survey(catalog.Versions.AtMs + turn.QuietMs, 8), ownProcess: 8));
    }

    [Fact]
    public void A_successor_in_the_same_cluster_and_the_survivors_of_a_recovery_write_at_once()
    {
        Assert.True(new WriterTurn().TryTake(s_catalog, Survey(NowMs, process: 7), ownProcess: 8));
        Assert.True(new WriterTurn().TryTake(s_catalog, Survey(NowMs, process: 8) with { Timeline = 1 }, 8));
    }

    private static ArchiveSurvey Survey(long timeMs, long process, ulong last = 10)
    {
        ReplicaReport[] reports = [new(1, 1, 1, 1, last, last) { IsLeader = true, Voters = [1], Process = process }];
        return new(timeMs, 0, [s_range], null, reports.ToLookup(report => report.Shard));
    }
}
