using System.Buffers;
using System.Text;
using ShardStore.Resp;
using ShardStore.Storage;
using ShardStore.Tests.Fakes;

namespace ShardStore.Engine.Tests;

/// <summary>One shard holds the keys and the stream. Its follower restarts before each relay.</summary>
public sealed class ChangeStreamTests
{
    private static readonly ShardRange s_all = new(1, 0, HashSlot.Count - 1);

    private readonly Replicas _shard = new();
    private ChangeDefinition _definition = new("c") { Id = 1, HasValues = true };
    private ulong _sent;

    [Fact]
    public void A_change_has_the_version_expiry_and_value_of_its_key()
    {
        Define();
        _shard.Write("set k v px 5000", "hset h a 1 b 2", "json.set j $ [1]", "rpush l x", "del h", "del missing");
        var version = _shard.Read("shardstore.versions k")[5..];

        Assert.Equal($"seq 1 op write db 0 key k type string version {version} expires 1005000 value v", Relay()[0]);
        Assert.Equal(
            ["write k v", "write h field:a 1 field:b 2", "write j [1]", "write l", "del h"], Brief(Entries()));
    }

    [Theory]
    [InlineData("set k {0}", 65_536, true)]
    [InlineData("set k {0}", 65_537, false)]
    [InlineData("hset k f {0}", 65_535, true)]
    [InlineData("hset k f {0}", 65_536, false)]
    [InlineData("json.set k $ \"\\\"{0}\\\"\"", 65_534, true)]
    [InlineData("json.set k $ \"\\\"{0}\\\"\"", 65_535, false)]
    public void Values_are_included_up_to_64_KiB(string command, int length, bool isIncluded)
    {
        Define();
        var request = Replicas.Request(string.Format(null, command, "x"));
        var words = Enumerable.Range(0, request.Arguments.Count)
            .Select(i => Encoding.ASCII.GetString(request.Arguments[i]))
            .ToArray();
        words[^1] = words[^1].Replace("x", new string('x', length));
        Write(into => Array.ForEach(words, word => into.Add(Encoding.ASCII.GetBytes(word))));

        Assert.Equal(isIncluded, Relay().Single().Length > length);
    }

    [Fact]
    public void A_transaction_yields_one_change_for_each_key_that_it_leaves_changed()
    {
        Define();
        _shard.Write("shardstore.exec 0 5 2 incr a 2 incr b 2 incr a 3 set brief 1 2 del brief");

        Assert.Equal(["write a 2", "write b 1"], Brief(Relay()));
    }

    [Fact]
    public void A_command_that_is_repeated_in_the_background_is_captured_once()
    {
        Define(_definition with { HasValues = false });
        _shard.Write(
            $"shardstore.exec 0 3000 {string.Join(' ', Enumerable.Range(0, 3000).Select(i => $"2 incr k{i}"))}");

        Assert.Equal(Enumerable.Range(0, 3000).Select(i => $"write k{i}"), Brief(Relay()));
    }

    [Fact]
    public void Expiry_and_eviction_are_captured_also_if_the_key_is_overwritten_first()
    {
        _shard.Write("set a 1 px 10", "set b 1 px 10", "set c 1 px 10", "set d 1",
            "hsetex h px 10 fields 1 f 1", "hset h g 2");
        Define();
        _shard.NowMs += 10;
        _shard.Write("incr a", "del b", $"shardstore.evict d {_shard.Read("shardstore.versions d")[5..]}");
        Assert.Equal(["expired a", "write a 1", "expired b", "evicted d"], Brief(Relay()));

        _shard.Expire();

        Assert.Equal(["expired c", "write h field:g 2"], Brief(Relay())[4..].Order());
    }

    [Fact]
    public void Only_matching_keys_of_the_database_are_captured_and_never_the_stream_itself()
    {
        Define(_definition with { Match = "[co]*" });
        _shard.Write("set o1 1", "set x 1", "shardstore.exec 0 2 2 shardstore.select 1 3 set o2 1", "rename o1 x");
        Relay();
        _shard.Write("xgroup create changes:c g 0", "xreadgroup group g c streams changes:c >");
        var version = _shard.Read("shardstore.versions changes:c")[5..];

        Assert.Equal([":0"], _shard.Write($"shardstore.evict changes:c {version}"));
        Assert.Equal(["write o1 1", "del o1"], Brief(Relay()));
    }

    [Fact]
    public void Repeated_and_delayed_batches_append_nothing()
    {
        Define();
        _shard.Write("incr k");
        var delayed = Batch(sent: 0, out _);
        Relay(trims: false);
        _shard.Write("incr k");
        _sent = 0;
        Relay();

        Assert.Equal("+OK", Write(into => into.AddAll(delayed.List)));
        Assert.Equal(["write k 1", "write k 2"], Brief(Entries()));
    }

    [Theory]
    [InlineData("flushall")]
    [InlineData("flushdb")]
    [InlineData("del changes:c")]
    [InlineData("rename changes:c other")]
    public void A_resync_follows_whatever_loses_changes(string command)
    {
        Define(_definition with { Match = "k" });
        _shard.Write("set k 1");
        Relay();
        _shard.Write(command, "set k 2");

        Assert.Equal(["resync 0-16383", "write k 2"], Brief(Relay()));
    }

    [Fact]
    public void A_swap_leaves_the_stream_and_its_groups_in_their_database()
    {
        Define(_definition with { Database = ChangeDefinition.AllDatabases });
        _shard.Write([.. Enumerable.Repeat("incr k", 100)]);
        Relay();
        _shard.Write("xgroup create changes:c g 0", "shardstore.exec 0 2 3 swapdb 0 1 3 swapdb 1 2", "set k 2");

        Assert.Equal(["write k 100", "resync 0-16383", "write k 2"], Brief(Relay())[99..]);
        Assert.Single(DestinationState.Read(_shard.Leader, _definition, 0, _shard.NowMs).Groups);
        Assert.Equal([2, 0, 4], _shard.Leader.Outboxes.Destinations.MeasureOtherKeys()![..3]);
    }

    [Fact]
    public void A_key_that_a_swap_puts_in_the_place_of_the_stream_is_kept()
    {
        Define();
        Relay();
        _shard.Write("shardstore.exec 0 2 2 shardstore.select 1 3 set changes:c own", "swapdb 0 1");

        Assert.Equal(("$3\r\nown", 1), (_shard.Read("get changes:c"), _shard.Leader.Store.KeyCount));
    }

    [Fact]
    public void Neither_outboxes_nor_streams_count_as_data_also_after_a_restart_or_the_deletion()
    {
        Define();
        string[] writes = [.. Enumerable.Repeat($"set k {new string('x', 1000)}", 200)];
        _shard.Write(writes[0]);
        var counted = _shard.Leader.Abandoned.OtherBytes;
        Action[] steps =
        [
            () => _shard.Write(writes), () => Relay(trims: false), () => _shard.Write(writes), () => Relay(),
            () => _shard.Write("xgroup create changes:c g 0", "xreadgroup group g c streams changes:c >"),
            () => _shard.Write("xgroup create changes:c h 0"),
            () => _shard.Write("shardstore.once 1 1 1 xreadgroup group h c streams changes:c >"),
            () => _shard.Write($"shardstore.once 1 1 2 {writes[0]}"),
            () => _shard.Write("xtrim changes:c maxlen 300"),
            () => Follow(new(2, []) { Retired = [_definition with { Id = 2, RetiredId = 1 }] }),
            () => _shard.Write(writes),
        ];
        foreach (var step in steps)
        {
            step();
            foreach (var replica in (ShardStateMachine[])[_shard.Leader, _shard.Follower])
            {
                replica.Abandoned.Measure(int.MaxValue);
                Assert.InRange(replica.Abandoned.OtherBytes, counted - 10, counted);
            }
            Assert.Equal(1001, _shard.Follower.Outboxes.Destinations.MeasureOtherKeys()![0]);
        }
        _shard.Write("del changes:c", "xadd changes:c * own stream");

        Assert.InRange(_shard.Leader.Outboxes.Destinations.MeasureOtherKeys()![0], 1_020, 1_200);
    }

    [Theory]
    [InlineData(CommandLevel.Release15, true)]
    [InlineData(CommandLevel.Release16, false)]
    public void A_burst_is_kept_once_a_stream_of_the_previous_release_has_been_upgraded(int level, bool isDropped)
    {
        _definition = _definition with { BacklogBytesMax = 100_000 };
        Follow(new(1, [_definition]), CommandLevel.Release15);
        Assert.Equal(isDropped, _shard.Leader.Outboxes.Follows(new(1, [_definition]), s_all, level));
        Follow(new(1, [_definition]), level);
        _shard.RestartFollower();

        _shard.Write([.. Enumerable.Repeat($"set k {new string('x', 1000)}", 400)]);

        Assert.Equal(isDropped, Brief(Relay()).Contains("resync 0-16383"));
    }

    [Fact]
    public void A_group_that_never_acknowledges_costs_the_others_no_entries_and_is_reported()
    {
        Define(_definition with { BytesMax = 100_000, HasValues = false });
        var (alone, withLazy) = (Fill(), Fill("xgroup create changes:c lazy $"));

        Assert.InRange(withLazy.Length, 0.9 * alone.Length, 1.2 * alone.Length);
        Assert.InRange(withLazy.Bytes, 0, 300_000);
        Assert.InRange(withLazy.Groups.Single().Missed, 1_000, 5_000);

        DestinationState Fill(params string[] first)
        {
            Array.ForEach(first, line => _shard.Write(line));
            for (var i = 0; i < 25; i++)
            {
                _shard.Write([.. Enumerable.Repeat("incr k", 200)]);
                Relay();
                _shard.Write("xreadgroup group lazy c streams changes:c >");
            }
            return DestinationState.Read(_shard.Leader, _definition, 0, _shard.NowMs);
        }
    }

    [Theory]
    [InlineData("0", "xtrim changes:c maxlen 0", 5)]
    [InlineData("$", "xtrim changes:c maxlen 1", 2)]
    [InlineData("0", null, 5)]
    [InlineData("$", null, 3)]
    public void A_group_that_has_never_read_is_reported_if_it_misses_entries(string start, string? trim, int missed)
    {
        Define();
        _shard.Write("incr k", "incr k");
        Relay();
        _shard.Write($"xgroup create changes:c g {start}", "incr k", "incr k", "incr k");
        Relay();
        if (trim is null)
            _shard.NowMs += _definition.RetentionMs + 1;
        else
            _shard.Write(trim);
        Relay();

        Assert.Equal(missed, DestinationState.Read(_shard.Leader, _definition, 0, _shard.NowMs).Groups[0].Missed);
    }

    [Fact]
    public void The_stream_of_another_definition_continues_after_a_resync()
    {
        Define();
        _shard.Write("set k 1");
        Relay();
        Follow(new(2, [_definition with { Id = 2 }]));
        _shard.Write("set k 2");
        _sent = 0;

        Assert.Equal(["write k 1", "resync 0-16383", "write k 2"], Brief(Relay()));
    }

    [Fact]
    public void A_command_that_changes_nothing_is_no_change()
    {
        _shard.Write("xadd x 1-1 f v", "xgroup create x g $", "xgroup createconsumer x g c", "sadd s m", "zadd z 1 m",
            "hset h f v", "rpush l a", "set k v", "pfadd p a", "setbit b 9 1", "bf.add f a", "json.set j $ [1]",
            "geoadd o 1 1 m");
        Define(_definition with { HasValues = false });
        string[] commands =
        [
            "xreadgroup group g c streams x >", "xreadgroup group g c streams x 0", "xautoclaim x g c 0 0",
            "xclaim x g c 0 1-1", "xack x g 1-1", "xdel x 9-9", "xtrim x maxlen 5", "xgroup createconsumer x g c",
            "xgroup create x g $", "sadd s m", "srem s o", "spop s 0", "smove s s m", "zadd z 1 m", "zadd z nx 2 m",
            "zrem z o", "zremrangebyscore z 5 6", "zpopmin z 0", "hsetnx h f w", "hdel h o", "hpersist h fields 1 f",
            "hgetex h fields 1 f", "lrem l 0 o", "linsert l before o p", "lpop l 0", "ltrim l 0 -1", "setnx k w",
            "persist k", "getex k", "expire k 5 xx", "pfadd p a", "setbit b 9 1", "bitfield b get u8 0", "bf.add f a",
            "json.del j $.o", "geoadd o 1 1 m", "rename k k", "lpop none",
        ];

        Assert.Empty(commands.Where(command =>
        {
            _shard.NowMs += 1_000;
            return Relay().Length < (_shard.Write(command), Relay()).Item2.Length;
        }).ToArray());
        _shard.Write("xreadgroup group g new streams x >");
        Assert.Equal(["write x"], Brief(Relay()));
    }

    [Fact]
    public void A_flush_of_another_database_loses_nothing_although_that_has_all_keys()
    {
        Define();
        _shard.Write("set k 1", "del k", "shardstore.exec 0 3 2 shardstore.select 1 3 set o 1 1 flushdb");

        Assert.Equal(["write k 1", "del k"], Brief(Relay()));
    }

    [Fact]
    public void A_backlog_beyond_16_times_its_limit_is_replaced_by_a_resync_and_then_deleted()
    {
        Define(_definition with { BacklogBytesMax = 125 });
        var before = _shard.Leader.Store.LiveBytes;
        for (var i = 0; i < 25; i++)
            _shard.Write("incr k");
        _shard.Write("del k");

        var entries = Brief(Relay());

        Assert.Equal(("resync 0-16383", "del k"), (entries[0], entries[^1]));
        Assert.InRange(entries.Length, 3, 12);
        _shard.Write("del changes:c");
        Assert.Equal(before, _shard.Leader.Store.LiveBytes);
    }

    [Fact]
    public void A_forced_recovery_is_followed_by_a_resync_also_in_a_shard_that_was_lost()
    {
        Define();
        Relay();
        _shard.Apply(ShardLifecycle.EncodeVersionFloor(1UL << 40));
        Assert.Equal(["resync 0-16383"], Brief(Relay()));

        var lost = new Replicas();
        lost.Apply(ShardLifecycle.EncodeVersionFloor(1UL << 41));
        lost.Write([Request(into => OutboxCommands.WriteCapture(into, new(1, [_definition]), s_all, recoveries: 1))]);
        Write(into => into.AddAll(Batch(lost.Leader, lost.Index, sent: 0, out _).List));

        Assert.Equal(["resync 0-16383", "resync 0-16383"], Brief(Entries()));
    }

    [Fact]
    public void Only_the_cluster_appends_and_it_overwrites_nothing()
    {
        Define();
        Relay();
        Assert.All(
            _shard.Write("xadd changes:c * f v", "xsetid changes:c 9-9"),
            reply => Assert.Contains("only the cluster appends", reply));
        foreach (var command in (string[])["set changes:c 1", "xadd changes:c * f v"])
        {
            _shard.Write("del changes:c", command, "incr k");
            Assert.Contains("holds another value", Write(into => into.AddAll(Batch(_sent, out _).List)));
        }
        _shard.Write("del changes:c", "xgroup create changes:c g 0 mkstream");

        Assert.Equal(["resync 0-16383", "write k 1", "write k 2"], Brief(Relay()));
    }

    [Fact]
    public void A_stream_is_trimmed_to_its_size_and_retention_whatever_its_groups_need()
    {
        Define(_definition with { BytesMax = 100_000, RetentionMs = 10_000 });
        Relay();
        _shard.Write("xgroup create changes:c slow 0 entriesread 0");
        for (var i = 0; i < 300; i++)
        {
            _shard.Write($"set k {new string('x', 1000)}");
            Relay();
        }
        var state = DestinationState.Read(_shard.Leader, _definition, 0, _shard.NowMs);
        Assert.InRange(state.Bytes, 80_000, 110_000);
        Assert.Equal(new GroupLag("slow", state.Length, 0, 300 - state.Length), state.Groups.Single());

        _shard.NowMs += 10_001;

        Assert.Empty(Relay());
    }

    [Fact]
    public void An_old_catalog_removes_no_later_definition_and_a_new_one_removes_all_its_records()
    {
        Define();
        _shard.Write("set k 1", "del k");
        Write(into => OutboxCommands.WriteCapture(into, ChangeCatalog.Empty, s_all, recoveries: 0));
        Assert.Single(_shard.Leader.Outboxes.All);

        Write(into => OutboxCommands.WriteCapture(into, new(2, []), s_all, recoveries: 0));

        Assert.Empty(_shard.Leader.Outboxes.All);
        Assert.Equal(OutboxRecord.FormatKey, FoundRecords.In(_shard.Leader.Store, KeySpace.Outbox).Single().Key);
    }

    [Fact]
    public void Neither_creating_nor_deleting_a_stream_lists_the_records_of_the_store()
    {
        var store = (DictionaryStore)_shard.Leader.Store;
        _shard.Write("set other 1");
        var scans = store.ScanCount;

        Define();
        _shard.Write("set k 1");
        Follow(new(2, []));

        Assert.Empty(_shard.Leader.Outboxes.All);
        Assert.Equal(scans, store.ScanCount);
    }

    [Fact]
    public void Waiting_changes_are_appended_once_after_a_split_and_a_merge()
    {
        Define();
        string[] increments = [.. Enumerable.Range(0, 20).Select(i => $"incr k{i}")];
        var source = new Replicas();
        source.Write([Request(into => OutboxCommands.WriteCapture(into, new(1, [_definition]), s_all, recoveries: 0))]);
        source.Write(increments);
        Write(into => into.AddAll(Batch(source.Leader, source.Index, sent: 0, out _).List));
        source.Write(increments);
        ShardRange[] halves = [new(2, 0, 8000), new(3, 8001, 16383)];
        source.Apply(ShardLifecycle.EncodeSeal([.. halves]));
        var children = Array.ConvertAll(halves, half => Succeed(half, source.Leader));
        Write(into => into.AddAll(Batch(children[0].Shard, children[0].Index, sent: 0, out _).List));
        Assert.InRange(Entries().Length, 21, 39);
        Array.ForEach(children, child => child.TryApply(ShardLifecycle.EncodeSeal([s_all with { Id = 4 }])));
        var merged = Succeed(s_all with { Id = 4 }, children[0].Shard, children[1].Shard);

        Write(into => into.AddAll(Batch(merged.Shard, merged.Index, sent: 0, out _).List));

        Assert.Equal(
            Enumerable.Range(0, 20).SelectMany(i => new[] { $"write k{i} 1", $"write k{i} 2" }),
            Brief(Entries()).OrderBy(entry => int.Parse(entry.Split(' ')[1][1..])));
    }

    private static LogReplay Succeed(ShardRange range, params ShardStateMachine[] parents)
    {
        var child = new LogReplay(new ShardStateMachine(new DictionaryStore(), startsClosed: true), 0);
        child.TryApply(ShardLifecycle.EncodeOpen(child.Inherit(range, parents)));
        return child;
    }

    private static Invocation Request(Action<RespArguments> write)
    {
        var request = new Invocation { Level = CommandLevel.Current, IsWrite = true };
        write(request.Arguments);
        request.Spec = ShardCommands.Table.Resolve(request.Arguments.List)!;
        return request;
    }

    private static RespArguments Batch(ShardStateMachine shard, ulong index, ulong sent, out ulong reached)
    {
        var batch = new RespArguments();
        batch.Add(ChangeDestination.NameOf(hasChanges: true));
        reached = shard.Outboxes.All.Single()
            .WriteBatch(batch, shard.Store, sent, shard.VersionAt(index + 1) - 1, 1 << 20);
        return batch;
    }

    /// <summary>The operation, the key and the value of each entry.</summary>
    private static string[] Brief(string[] entries) => Array.ConvertAll(entries, entry => entry.Split(' ') switch
    {
        [_, _, _, "resync", _, var slots] => $"resync {slots}",
        var words => string.Join(' ', [words[3], words[7], .. words[14..].Where(word => word != "value")]),
    });

    private RespArguments Batch(ulong sent, out ulong reached) => Batch(_shard.Leader, _shard.Index, sent, out reached);

    private string Write(Action<RespArguments> write) => _shard.Write([Request(write)])[0];

    private void Define(ChangeDefinition? definition = null)
    {
        _definition = definition ?? _definition;
        Write(into => OutboxCommands.WriteCapture(into, new(1, [_definition]), s_all, recoveries: 0));
    }

    private void Follow(ChangeCatalog catalog, int level = CommandLevel.Current)
    {
        var request = Request(into => OutboxCommands.WriteCapture(into, catalog, s_all, recoveries: 0));
        request.Level = level;
        _shard.Write([request]);
    }

    /// <summary>Returns all entries of the stream.</summary>
    private string[] Relay(bool trims = true)
    {
        _shard.RestartFollower();
        var batch = Batch(_sent, out _sent);
        Assert.Equal("+OK", Write(into => into.AddAll(batch.List)));
        if (trims)
            Write(into => OutboxCommands.WriteTrim(into, _shard.Leader.Outboxes.All[0], _sent));
        Assert.True(_shard.AreEqual);
        return Entries();
    }

    private string[] Entries()
    {
        var written = new ReadOnlySequence<byte>(
            Encoding.Latin1.GetBytes(_shard.Read("xrange changes:c - +") + "\r\n"));
        Assert.True(new RespReplyReader().TryRead(ref written, out var reply));
        return [.. reply.Items.ToArray().Select(entry => string.Join(' ', entry.Items.Span[1].Items.ToArray()))];
    }
}
