using System.Buffers;
using System.Text;
using ShardStore.Resp;
using ShardStore.Tests.Fakes;

namespace ShardStore.Engine.Tests;

/// <summary>Takes one shard through the steps of a transaction, with other commands in between.</summary>
public sealed class IntentTests
{
    private const string Yes = ":1";
    private const string No = ":0";
    private const long Id = 7;

    private readonly FetchedRecords _records = new(_ => new ShardRange(1, 0, HashSlot.Count - 1));
    private ShardStateMachine _shard = new(new DictionaryStore());
    private TransactionRun _run = null!;
    private Invocation _executed = null!;
    private Claim _claim;
    private ulong _index;
    private long _nowMs = 1_000;
    private int _stepLevel = CommandLevel.Current;

    private Participant Participant => _records.Participants.Single();

    [Fact]
    public void An_intent_and_its_decision_survive_a_restart()
    {
        Call("set k 1");
        var version = long.Parse(Call("shardstore.versions k")[5..]);
        Execute("incr k");
        Assert.Equal(Yes, Validate(StepKind.Prepare));
        _shard = new ShardStateMachine(_shard.Store);

        Assert.True(_shard.Intents.Blocks(Request("mget other k")));
        Assert.True(_shard.Intents.Blocks(Request("shardstore.exec 1 k 0 0")));
        Assert.False(_shard.Intents.Blocks(Request("get other")));
        Assert.Equal((Yes, "$1\r\n2"), (Call($"shardstore.commit {Id} {_nowMs}"), Call("get k")));
        Assert.True(long.Parse(Call("shardstore.versions k")[5..]) > version);
        Call("flushall");
        _shard = new ShardStateMachine(_shard.Store);
        Assert.Equal(Yes, Call($"shardstore.abort {Id} {_nowMs}"));
        Call($"shardstore.forget {Id} {_nowMs}");
        Assert.Empty(_shard.Intents.All);
    }

    [Theory]
    [InlineData(2_000, true)]
    [InlineData(2_001, false)]
    public void A_replay_remembers_a_decision_that_was_deleted_shortly_before_its_end(long sinceMs, bool isKept)
    {
        Execute("set k 1");
        Validate(StepKind.Prepare);
        Call($"shardstore.commit {Id} {_nowMs}");
        var replay = new LogReplay(_shard, _index) { DecisionsSinceMs = sinceMs };
        var forget = new ArrayBufferWriter<byte>();
        Assert.Equal([Id], replay.Decisions);

        ShardStateMachine.Encode([Request($"shardstore.forget {Id} 0")], 2_000, forget);
        replay.TryApply(forget.WrittenMemory);

        Assert.Empty(_shard.Intents.All);
        Assert.Equal(isKept, replay.Decisions.Contains(Id));
    }

    [Fact]
    public void A_transaction_that_was_reported_as_aborted_cannot_prepare_later()
    {
        Execute("set k 1");
        Assert.Equal(No, Call($"shardstore.abort {Id} {_nowMs}"));
        Assert.Equal((No, No), (Validate(StepKind.Prepare), Call($"shardstore.commit {Id} {_nowMs}")));
    }

    [Theory]
    [InlineData("pexpire k 50")]
    [InlineData("hpexpire k 50 fields 1 f")]
    public void What_expires_after_it_was_read_is_a_conflict(string expire)
    {
        Call("hset k f 1");
        Call(expire);
        Execute("hincrby k f 1");
        _nowMs += 50;
        Assert.Equal((No, No), (Validate(StepKind.Check), Validate(StepKind.Prepare)));
    }

    [Theory]
    [InlineData(0, 50, No)]
    [InlineData(2000, 50, No)]
    [InlineData(0, 49, Yes)]
    [InlineData(2000, 49, Yes)]
    public void A_field_is_not_revived_behind_others_that_expired_earlier(int others, int passedMs, string expected)
    {
        ExpireAfterOthers(others);
        Execute("hpersist k fields 1 f");
        _nowMs += passedMs;
        Assert.Equal(expected == Yes ? ":1" : ":0", Call("hexists k f"));
        Assert.Equal((expected, expected), (Validate(StepKind.Check), Validate(StepKind.Prepare)));
    }

    [Fact]
    public void Fields_that_had_expired_before_they_were_read_are_no_conflict()
    {
        ExpireAfterOthers(others: 0);
        _nowMs += 50;
        Execute("hset k f 2");
        _nowMs += 50;
        Assert.Equal(Yes, Validate(StepKind.Prepare));
    }

    [Theory]
    [InlineData("k1 1 px 50", No)]
    [InlineData("k1 1 px 51", Yes)]
    [InlineData("other 1 px 50", Yes)]
    public void A_listed_key_that_expires_meanwhile_is_a_conflict(string set, string expected)
    {
        Call("set k0 1 px 10");
        _nowMs += 10;
        Call("set " + set);
        Execute("keys k*");
        _nowMs += 50;
        Assert.Equal(expected, Validate(StepKind.Prepare));
    }

    [Theory]
    [InlineData("hpersist k fields 1 f")]
    [InlineData("keys listed")]
    public void A_step_of_release_13_is_applied_as_it_was_there(string line)
    {
        ExpireAfterOthers(others: 0);
        Call("set listed 1 px 50");
        Execute(line);
        (_nowMs, _stepLevel) = (_nowMs + 50, CommandLevel.Release13);
        Assert.Equal(Yes, Validate(StepKind.Prepare));
    }

    [Fact]
    public void A_key_that_came_and_went_is_a_conflict_only_without_a_lock()
    {
        Execute("get k");
        Assert.Equal(Yes, Validate(StepKind.Check));
        Call("set k 1");
        Call("del k");
        Assert.Equal((No, Yes), (Validate(StepKind.Check), Validate(StepKind.Prepare)));
    }

    [Theory]
    [InlineData("set other 1", Yes)]
    [InlineData("set k2 1", No)]
    [InlineData("rename k1 k2", No)]
    public void A_listing_conflicts_with_keys_that_match_it(string between, string expected)
    {
        Call("set k1 1");
        Execute("keys k*");
        Call(between);
        Assert.Equal(expected, Validate(StepKind.Prepare));
    }

    [Fact]
    public void Neither_expiry_nor_eviction_removes_a_locked_key()
    {
        Call("set k 1 px 50");
        var (version, expiry) = (Call("shardstore.versions k")[5..], new ArrayBufferWriter<byte>());
        new ExpiredKeys(_shard, _nowMs + 50, keysMax: 10).Encode(expiry);
        Execute("persist k");
        Assert.Equal(Yes, Validate(StepKind.Prepare));

        Assert.Equal(":0", Call($"shardstore.evict k {version}"));
        _shard.Apply(++_index, expiry.WrittenSpan, null);
        Assert.Equal(1, _shard.Store.KeyCount);
    }

    [Fact]
    public void A_large_collection_takes_two_fetches_of_few_pages()
    {
        Call("zadd k " + string.Join(' ', Enumerable.Range(0, 20_000).Select(i => $"{i} m{i}")));
        var fetches = Execute("zadd k 5 m19000 19000 m5 10000 new");
        Assert.Equal(2, fetches.Count);
        Assert.InRange(fetches.Sum(), 1, _shard.Store.LiveBytes / 10);
    }

    [Theory]
    [InlineData("setbit k 16000001 1", "getbit k 16000001", ":1")]
    [InlineData("append k more", "strlen k", ":4000005")]
    [InlineData("expire k 100", "ttl k", ":100")]
    [InlineData("hincrby h views 1", "hstrlen h body", ":4000000")]
    [InlineData("set plain v nx", "strlen plain", ":4000000")]
    public void A_transaction_fetches_and_changes_only_the_pages_that_it_needs(string line, string read, string reply)
    {
        var value = new string('!', 4_000_000);
        foreach (var write in (string[])[$"set k {value}", "append k x", $"set plain {value}", $"hset h body {value}"])
            Call(write);

        Assert.InRange(Execute(line).Sum() + Participant.ChangedBytes, 1, 20_000);
        Assert.Equal((Yes, Yes), (Validate(StepKind.Prepare), Call($"shardstore.commit {Id} {_nowMs}")));
        Assert.Equal(reply, Call(read));
    }

    [Theory]
    [InlineData("strlen k", 20_000)]
    [InlineData("getrange k 3000005 3000020", 20_000)]
    [InlineData("getrange k -3 -1", 20_000)]
    [InlineData("getbit k 16000003", 20_000)]
    [InlineData("bitcount k 100 200", 20_000)]
    [InlineData("bitfield_ro k get u8 80 get u8 800", 20_000)]
    [InlineData("strlen missing", 100)]
    [InlineData("bitcount k", 6_000_000)]
    public void A_transaction_fetches_only_the_bytes_that_it_reads_of_a_plain_string(string line, int bytesMax)
    {
        Call("set k " + string.Concat(Enumerable.Range(1_000_000, 600_000)));

        Assert.InRange(Execute(line).Sum(), 1, bytesMax);
        Assert.Equal(Call(line), Encoding.Latin1.GetString(_executed.Reply.Written).TrimEnd());
    }

    [Theory]
    [InlineData("commit", ":5001")]
    [InlineData("abort", ":0")]
    public void An_intent_in_parts_survives_restarts_and_leaves_no_records(string end, string length)
    {
        Execute("setrange k 5000 x");
        while (Participant.UnsentBytes > 0)
        {
            Assert.Equal(Yes, Validate(StepKind.Prepare, partBytes: 1000));
            _shard = new ShardStateMachine(_shard.Store);
            Assert.True(_shard.Intents.Blocks(Request("get k")));
        }
        Call($"shardstore.{end} {Id} {_nowMs}");
        Assert.Equal(length, Call("strlen k"));
        Call($"shardstore.forget {Id} {_nowMs}");
        Call("del k");
        Assert.InRange(_shard.Store.LiveBytes, 0, 100);
    }

    [Theory]
    [InlineData("commit")]
    [InlineData("abort")]
    public void An_intent_that_lacks_parts_is_never_applied(string end)
    {
        Execute("setrange k 5000 x");
        Assert.Equal(Yes, Validate(StepKind.Prepare, partBytes: 4000));
        Assert.Equal(No, Call($"shardstore.{end} {Id} {_nowMs}"));
        Assert.Equal((No, ":0"), (Validate(StepKind.Prepare), Call("exists k")));
        Assert.Empty(_shard.Intents.All);
    }

    [Theory]
    [InlineData("persist k", Yes)]
    [InlineData("mget k other", No)]
    public void Only_a_key_that_was_locked_before_its_fetch_may_expire_meanwhile(string line, string expected)
    {
        Call("set k 1 px 50");
        Call("set other 1 px 50");
        var step = new Invocation();
        TransactionStep.Begin(step, StepKind.Prepare);
        _records.Want(Request("get k"));
        Participant.WriteLock(step.Arguments, _claim, new Intent(Id, Home: 1, HomeEpoch: 1, Participants: []));
        Assert.Equal(Yes, Call(step));
        Assert.True(_shard.Intents.Blocks(Request("get k")));

        Execute(line);
        _nowMs += 50;
        Assert.Equal(expected, Validate(StepKind.Prepare));
    }

    [Fact]
    public void The_changes_of_a_request_are_limited()
    {
        Execute("setrange k 68000000 x");
        Assert.StartsWith("ERR a request across shards may change at most 64 MiB", _run.Refusal);
    }

    [Theory]
    [InlineData("copy k other")]
    [InlineData("rename k other")]
    public void A_value_that_is_too_large_to_copy_is_rejected_before_its_pages_are_fetched(string line)
    {
        FillHash(megabytes: 65);
        Assert.InRange(Execute(line).Sum(), 1, 16 << 10);
        Assert.Contains("at most 64 MiB with the memory of the smallest node, but the value has 66 MiB", _run.Refusal);
    }

    [Fact]
    public void A_copy_fetches_long_values_a_few_at_a_time()
    {
        FillHash(megabytes: 24);
        Assert.InRange(Execute("copy k other").Max(), 1 << 20, 18 << 20);
        Assert.Equal(Yes, Validate(StepKind.Prepare));
        Assert.Equal((Yes, ":24"), (Call($"shardstore.commit {Id} {_nowMs}"), Call("hlen other")));
    }

    private void FillHash(int megabytes)
    {
        for (var field = 0; field < megabytes; field++)
            Call($"hset k {field} {new string('v', 1 << 20)}");
    }

    private static Invocation Request(string line)
    {
        var request = new Invocation { Level = CommandLevel.Current };
        Array.ForEach(line.Split(' '), word => request.Arguments.Add(Encoding.ASCII.GetBytes(word)));
        request.Spec = ShardCommands.Table.Resolve(request.Arguments.List)!;
        request.IsWrite = request.Spec.IsWrite;
        return request;
    }

    /// <summary>Leaves a hash with expired fields that are not deleted yet, and one that expires in 50 ms.</summary>
    private void ExpireAfterOthers(int others)
    {
        var names = Enumerable.Range(0, 1 + others).Select(i => $"old{i}").ToList();
        Call("hset k f 1 " + string.Join(' ', names.Select(name => $"{name} 1")));
        Call($"hpexpire k 10 fields {names.Count} {string.Join(' ', names)}");
        Call("hpexpire k 60 fields 1 f");
        _nowMs += 10;
    }

    private string Call(string line) => Call(Request(line));

    private string Call(Invocation request)
    {
        var entry = new ArrayBufferWriter<byte>();
        ShardStateMachine.Encode([request], _nowMs, entry);
        _shard.Apply(++_index, entry.WrittenSpan, [request]);
        if (request.Spec is TransactionStep { Kind: not StepKind.Fetch })
        {
            var (isYes, timeMs) = TransactionStep.ReadReply(request.Reply.Written);
            Assert.Equal(_shard.ClockMs, timeMs);
            return isYes ? Yes : No;
        }
        return Encoding.Latin1.GetString(request.Reply.Written).TrimEnd();
    }

    /// <summary>Returns the sizes of the fetches.</summary>
    private List<int> Execute(string line)
    {
        var (request, fetches) = (_executed = Request(line), new List<int>());
        var attempt = new ScriptAttempt
        {
            Index = 0,
            TimeMs = _nowMs,
            Budget = ScriptBudget.Full,
            NowMicros = () => 1,
            EntryBytesMax = int.MaxValue,
        };
        _claim = new Claim { TimeMs = _nowMs };
        while ((_run = new(_records, Id, KeyEventKinds.None)).Run([request], attempt) == RunStatus.NeedsRecords)
        {
            var fetch = new Invocation();
            TransactionStep.Begin(fetch, StepKind.Fetch);
            Participant.WriteFetch(fetch.Arguments, _claim);
            fetches.Add(Call(fetch).Length);
            Assert.True(_records.TryAdd(1, fetch.Reply.WrittenMemory));
        }
        return fetches;
    }

    private string Validate(StepKind kind, int partBytes = int.MaxValue)
    {
        var step = new Invocation();
        TransactionStep.Begin(step, kind);
        step.Level = _stepLevel;
        var intent = kind == StepKind.Prepare ? new Intent(Id, Home: 1, Participant.Epoch, Participants: [2]) : null;
        var claim = _claim with { HasMoreParts = Participant.UnsentBytes > partBytes };
        Participant.WriteValidation(step.Arguments, claim, intent, partBytes);
        return Call(step);
    }
}
