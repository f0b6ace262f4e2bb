using System.Text;
using ShardStore.Resp;
using ShardStore.Tests.Fakes;

namespace ShardStore.Engine.Tests;

/// <summary>WATCH of a key that does not exist. The leader applies entries as an event loop does, and the follower
/// without a budget, so they also differ in what they buffer and roll back.</summary>
public sealed class MissingKeyWatchTests
{
    private const string Committed = "*1\r\n+OK";
    private const string Aborted = "*-1";

    private readonly ScriptedShard _scripts = new();

    private Replicas Shard => _scripts.Replicas;

    [Theory]
    [InlineData("set k 1")]
    [InlineData("set k 1", "del k")]
    [InlineData("set k 1", "getdel k")]
    [InlineData("set k 1", "expire k -1")]
    [InlineData("set k 1", "rename k {k}other")]
    [InlineData("sadd k 1", "rename k {k}other")]
    [InlineData("set k 1", "move k 1")]
    [InlineData("rpush k 1", "lpop k")]
    [InlineData("hset k f 1", "hdel k f")]
    [InlineData("zadd k 1 m", "zpopmin k")]
    [InlineData("sadd k 1", "sinterstore k {k}none")]
    [InlineData("set k 1", "flushall")]
    [InlineData("set k 1", "flushdb")]
    [InlineData("set other 1", "move other 1", "set k 1", "flushdb")]
    [InlineData("set k 1", "swapdb 0 1")]
    [InlineData("shardstore.exec 0 2 3 set k 1 2 del k")]
    [InlineData("shardstore.exec 0 2 3 set k 1 1 flushall")]
    public void A_key_that_came_and_went_aborts_the_transaction(params string[] lines)
    {
        var exec = Watch();
        Assert.Equal(Aborted, Shard.Write([.. lines, exec])[^1]);
        Assert.Equal(Aborted, Run(exec));
        Shard.Write("del k");
        Assert.Equal(Committed, Run(Watch()));
    }

    [Theory]
    [InlineData("del k")]
    [InlineData("set {k}other 1", "del {k}other")]
    [InlineData("shardstore.exec 0 3 2 shardstore.select 1 3 set k 1 2 del k")]
    [InlineData("set other 1", "flushall")]
    [InlineData("set other 1", "flushdb")]
    [InlineData("set other 1", "swapdb 0 1")]
    public void Other_changes_do_not(params string[] lines)
    {
        Shard.Write("set k 1", "del k");
        var exec = Watch();
        Shard.Write(lines);
        Assert.Equal(Committed, Run(exec));
    }

    [Fact]
    public void An_expired_key_counts_only_if_it_was_written_during_the_watch()
    {
        Shard.Write("set k 1 px 10");
        Shard.NowMs += 10;
        var exec = ExecAt(Shard.Write("set other 1", "shardstore.watch k")[1]);
        Assert.Equal(Committed, Run(exec));
        Assert.True(Shard.Expire());
        Assert.Equal(Committed, Run(exec));

        Shard.Write("set k 1 px 10");
        Shard.NowMs += 10;
        Assert.Equal(Aborted, Run(exec));
        Assert.True(Shard.Expire());
        Assert.Equal(Aborted, Run(exec));
    }

    [Fact]
    public void A_transaction_that_is_repeated_in_the_background_does_not_abort_itself()
    {
        var exec = Watch().Replace("1 3 set done 1", "3 3 set k 1 2 del k 3 swapdb 2 3", StringComparison.Ordinal);
        Assert.StartsWith("*3", Run(exec));
    }

    [Fact]
    public void A_flush_of_too_many_keys_to_list_still_aborts()
    {
        var exec = Watch();
        Shard.Write("mset k 1 " + string.Join(' ', Enumerable.Range(0, 5_000).Select(i => $"{{k}}{i} 1")), "flushdb");
        Assert.Equal(Aborted, Run(exec));
    }

    [Fact]
    public void A_batch_of_scripts_ends_before_a_transaction_that_needs_its_deletions()
    {
        var script = _scripts.Request("redis.call('set', '{b}k', 1) redis.call('del', '{b}k')");
        var exec = Replicas.Request(Watch("{b}k"));
        Assert.Equal(1, _scripts.Attempt([script, exec], ScriptBudget.Full).Count);
        Assert.Equal(Aborted, Shard.Write([script, exec])[1]);
    }

    [Fact]
    public void Entries_of_older_releases_leave_no_history()
    {
        Shard.WriteAt(CommandLevel.Release13, "set k 1");
        Shard.WriteAt(CommandLevel.Release13, "del k");
        Assert.False(Shard.Leader.Store.Deletions.IsStarted);
    }

    [Fact]
    public void A_shard_that_is_rebuilt_from_its_parent_inherits_the_history()
    {
        var (touched, untouched) = (Watch(), Watch("other"));
        Shard.Write("set k 1", "del k");
        var range = new ShardRange(2, 0, HashSlot.Count - 1);
        Shard.Leader.Apply(Shard.Index + 1, ShardLifecycle.EncodeSeal([range]), null);
        var child = new LogReplay(new ShardStateMachine(new DictionaryStore(), startsClosed: true), 0);
        child.TryApply(ShardLifecycle.EncodeOpen(child.Inherit(range, [Shard.Leader])));
        foreach (var (line, expected) in new[] { (touched, "*-1\r\n"), (untouched, "*0\r\n") })
        {
            var exec = Replicas.Request(line.Replace("1 3 set done 1", "0", StringComparison.Ordinal));
            child.Shard.Read(exec, Shard.NowMs);
            Assert.Equal(expected, Encoding.ASCII.GetString(exec.Reply.Written));
        }
    }

    [Theory]
    [InlineData("k", true, Aborted, true)]
    [InlineData("k", false, Committed, false)]
    [InlineData("other", true, Committed, true)]
    [InlineData("other", false, Committed, true)]
    public void A_transaction_across_shards_notices_it_at_the_fetch_or_fails_to_prepare(
        string key, bool isBeforeFetch, string reply, bool isPrepared)
    {
        var exec = Replicas.Request(ExecAt(RunAcross(Replicas.Request("shardstore.watch k")).Reply));
        string[] comeAndGo = [$"set {key} 1", $"del {key}"];
        Shard.Write(isBeforeFetch ? comeAndGo : ["del k"]);
        var (participant, actual) = RunAcross(exec);
        Shard.Write(isBeforeFetch ? ["del k"] : comeAndGo);
        Assert.Equal((reply, isPrepared), (actual, Prepare(participant)));
    }

    [Theory]
    [InlineData("del k")]
    [InlineData("flushdb")]
    [InlineData("flushall")]
    public void A_key_may_come_and_go_within_a_batch_across_shards(string deletion)
    {
        var exec = Watch();
        var (participant, reply) =
            RunAcross(Replicas.Request("set k 1"), Replicas.Request(deletion), Replicas.Request(exec));
        Assert.Equal((Aborted, true), (reply, Prepare(participant)));
        Shard.Write($"shardstore.commit 7 {Shard.NowMs}");
        Assert.Equal(Aborted, Run(exec));
    }

    private static string ExecAt(string versions, string key = "k") =>
        $"shardstore.exec 1 {key} {versions.Split(':')[1]} 1 3 set done 1";

    private string Watch(string key = "k") => ExecAt(Shard.Read($"shardstore.watch {key}"), key);

    private string Run(string exec)
    {
        var reply = Shard.Write(exec)[0];
        Assert.True(Shard.AreEqual);
        return reply;
    }

    private (Participant Participant, string Reply) RunAcross(params Invocation[] requests)
    {
        var records = new FetchedRecords(_ => new ShardRange(1, 0, HashSlot.Count - 1));
        Array.ForEach(requests, records.Want);
        var attempt = new ScriptAttempt
        {
            Index = 0,
            TimeMs = Shard.NowMs,
            Budget = ScriptBudget.Full,
            NowMicros = () => 1,
            EntryBytesMax = int.MaxValue,
        };
        do
        {
            var fetch = new Invocation();
            TransactionStep.Begin(fetch, StepKind.Fetch);
            records.Participants.Single().WriteFetch(fetch.Arguments, new Claim { TimeMs = Shard.NowMs });
            Shard.Write([fetch]);
            Assert.True(records.TryAdd(1, fetch.Reply.WrittenMemory));
        }
        while (new TransactionRun(records, 7, KeyEventKinds.None).Run(requests, attempt) == RunStatus.NeedsRecords);
        var reply = Encoding.ASCII.GetString(requests[^1].Reply.Written).TrimEnd();
        return (records.Participants.Single(), reply);
    }

    private bool Prepare(Participant participant)
    {
        var step = new Invocation();
        TransactionStep.Begin(step, StepKind.Prepare);
        step.Level = CommandLevel.Current;
        participant.WriteValidation(
            step.Arguments, new Claim { TimeMs = Shard.NowMs }, new Intent(7, Home: 1, participant.Epoch, []));
        Shard.Write([step]);
        return TransactionStep.ReadReply(step.Reply.Written).IsYes;
    }
}
