using ShardStore.Node.Shards.Replication;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;
using ShardStore.Storage.Identity;
using ShardStore.Storage.Log;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Corruption;

/// <summary>Corrupts bits and sectors in every kind of file of a replica. Whatever is read or copied afterward must be
/// right, or fail with an error that names the corruption.</summary>
public sealed class CorruptionTrialTests(ITestOutputHelper output)
{
    private const ulong Group = 1;

    private static readonly int s_trials = LongTests.Sample(quick: 100, full: 400, soak: 2_000);

    [Fact]
    public Task A_store_returns_and_copies_only_current_records() =>
        RunAsync(percent: 55, trial => Task.Run(new StoreTrial(trial).Run));

    [Fact]
    public Task An_encrypted_store_returns_and_copies_only_current_records() =>
        RunAsync(percent: 25, trial => Task.Run(new StoreTrial(trial).Run), isEncrypted: true);

    [Fact]
    public Task An_encrypted_log_of_the_shards_never_forgets_or_changes_a_vote_or_an_entry() =>
        RunAsync(percent: 16, trial => Task.Run(() => RunLog(trial)), isEncrypted: true);

    [Fact]
    public Task The_metadata_log_keeps_its_vote_and_either_has_all_entries_or_abstains() =>
        RunAsync(percent: 25, trial => new MetadataLogTrial(trial).RunAsync());

    [Fact]
    public Task The_log_of_the_shards_never_forgets_or_changes_a_vote_or_an_entry() =>
        RunAsync(percent: 16, trial => Task.Run(() => RunLog(trial)));

    [Fact]
    public Task A_corrupt_identity_is_never_used() => RunAsync(percent: 4, trial => Task.Run(() => RunIdentity(trial)));

    private static void RunIdentity(CorruptionTrial trial)
    {
        using (var directory = NodeDirectory.Open(trial.Folder))
        {
            directory.Bind(new NodeIdentity("cluster", "n1", 1));
            if (trial.IsRunning)
                trial.Corrupt();
        }
        if (!trial.IsRunning)
            trial.Corrupt();
        Assert.False(trial.Try(() => NodeDirectory.Open(trial.Folder).Dispose()));
    }

    private static void RunLog(CorruptionTrial trial)
    {
        var options = new AppendLogOptions { SegmentBytes = 64 << 10, CacheBytesMax = 0, Salt = 1 };
        var files = EncryptedFileSystem.Over(DiskFileSystem.Instance, trial.Key);
        byte[][] entries = [.. Enumerable.Range(0, 150).Select(_ => trial.NewBytes(trial.Random.Next(1, 1000)))];
        using (var log = AppendLog.Open(files, trial.Folder, options))
        {
            foreach (var (place, entry) in entries.Index())
            {
                var batch = new LogBatch();
                batch.Append(Group, (ulong)place + 1, tag: 1, kind: 0, entry);
                batch.SetState(Group, [(byte)(place + 1)]);
                log.Commit(batch);
            }
            if (trial.IsRunning)
                trial.Corrupt();
            trial.Try(() => Check(log));
            trial.TryScrub(log.OpenScrub());
            Assert.True(FinalCheckpoints.TrySeal(log, Group));
        }
        if (!trial.IsRunning)
            trial.Corrupt();
        trial.Try(() =>
        {
            using var log = AppendLog.Open(files, trial.Folder, options);
            Check(log);
        });

        void Check(AppendLog log)
        {
            Assert.Equal(entries.Length, log.State(Group).Span[0]);
            Assert.Equal(entries.Length, (int)log.LastPosition(Group));
            for (var read = new List<LogRecord>(); read.Count < entries.Length;)
            {
                Assert.Equal(1, log.Read(Group, (ulong)read.Count + 1, (ulong)read.Count + 1, long.MaxValue, read));
                Assert.True(read[^1].Payload.Span.SequenceEqual(entries[read.Count - 1]), $"entry {read.Count}");
            }
        }
    }

    private async Task RunAsync(int percent, Func<CorruptionTrial, Task> run, bool isEncrypted = false)
    {
        var (count, detected, firstSeed) = (s_trials * percent / 100, 0, TestSeed.NewRandom().Next(1 << 30));
        for (var seed = firstSeed; seed < firstSeed + count; seed++)
        {
            using var trial = new CorruptionTrial(seed, isEncrypted);
            if (await Record.ExceptionAsync(() => run(trial)) is { } failure)
                Safety.Fail($"{trial}: {failure}");
            detected += trial.WasDetected ? 1 : 0;
        }
        output.WriteLine($"{count} trials; the corruption was reported in {detected}, and had no effect in the others");
        Assert.InRange(detected, count / 3, count);
    }
}
