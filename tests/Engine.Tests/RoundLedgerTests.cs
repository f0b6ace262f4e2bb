namespace ShardStore.Engine.Tests;

public sealed class RoundLedgerTests
{
    private readonly Replicas _shard = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_repeated_write_gets_its_first_reply(bool pausesAfterEachCommand)
    {
        _shard.IsOutOfTime = () => pausesAfterEachCommand;
        Assert.Equal([":1", ":1"], Write(("incr a", new(7, 1, 1, 0)), ("rpush l x", new(7, 1, 2, 1))));

        var replies = Write(("incr a", new(7, 1, 1, 0)), ("incr a", new(8, 1, 1, 0)), ("rpush l x", new(7, 1, 2, 1)));

        Assert.Equal([":1", ":2", ":1"], replies);
    }

    [Fact]
    public void A_write_waits_for_its_predecessor()
    {
        Assert.Equal([""], Write(("append a 2", new(7, 1, 2, 1))));
        Assert.Equal([":1", ":2"], Write(("append a 1", new(7, 1, 1, 0)), ("append a 2", new(7, 1, 2, 1))));
    }

    [Fact]
    public void A_delayed_write_of_an_earlier_round_has_no_effect()
    {
        Assert.Equal([":1", ""], Write(("incr a", new(7, 2, 1, 0)), ("incr a", new(7, 1, 2, 0))));
        Assert.Equal("$1\r\n1", _shard.Read("get a"));
    }

    [Theory]
    [InlineData("2 srandmember s")]
    [InlineData("2 keys *")]
    [InlineData("1 randomkey")]
    public void A_reply_that_differs_between_replicas_is_not_stored(string read)
    {
        var transaction = ($"shardstore.exec 0 2 4 sadd s a b {read}", new WriteTicket(7, 1, 1, 0));
        Assert.StartsWith("*2\r\n:2", Write(transaction)[0]);
        Assert.StartsWith("-SHARDSTORE.APPLIED", Write(transaction)[0]);
    }

    [Fact]
    public void A_script_does_not_see_a_write_that_waits_for_a_promoted_script()
    {
        var shard = new ScriptedShard();
        List<Invocation> requests =
        [
            shard.Request("redis.call('keys', '*') return redis.call('get', '{a}')"),
            Replicas.Request("rpush {b} later"),
            shard.Request("return redis.call('rpush', '{b}', 'other')"),
        ];
        (requests[0].Ticket, requests[1].Ticket, requests[1].IsWrite) = (new(7, 1, 1, 0), new(7, 1, 2, 1), true);

        Assert.Equal(3, shard.Attempt(requests, ScriptBudget.Medium).Count);

        Assert.Equal(["?promoted", "", ":1"], shard.Replicas.Write(requests));
    }

    [Fact]
    public void A_purge_erases_the_values_in_earlier_replies_and_no_write_is_repeated()
    {
        (string, WriteTicket)[] round =
            [("rpush l a b c d", new(7, 1, 1, 0)), ("lpop l", new(7, 1, 2, 1)), ("set k v", new(7, 1, 3, 2))];
        Write(round);
        Assert.Equal(["$1\r\nb", "$-1"], _shard.Write("shardstore.once 1 0 1 lpop l", "shardstore.once 1 1 1 lpop no"));
        Write(("lpop none", new(8, 1, 1, 0)));
        var version = _shard.Leader.VersionAt(_shard.Index + 1);
        var sessions = StoredReplies.FindSessions(_shard.Leader.Store, version);
        Write(("lpop l", new(8, 2, 1, 0)));

        _shard.Write([Replicas.Request("set other 1"), StoredReplies.Command(version, sessions)]);

        Assert.Equal(4, sessions.Count);
        Assert.Equal(["-SHARDSTORE.APPLIED", "-SHARDSTORE.APPLIED", "+OK"], Write(round).Select(CodeOf));
        Assert.Equal(
            ["-SHARDSTORE.APPLIED", "$-1"],
            _shard.Write("shardstore.once 1 0 1 lpop l", "shardstore.once 1 1 1 lpop no").Select(CodeOf));
        Assert.Equal(["$1\r\nc"], Write(("lpop l", new(8, 2, 1, 0))));
        Assert.Equal(":1", _shard.Read("llen l"));

        static string CodeOf(string reply) => reply.Split(' ')[0];
    }

    private string[] Write(params (string Line, WriteTicket Ticket)[] writes)
    {
        var requests = writes.Select(write => Replicas.Request(write.Line)).ToList();
        foreach (var (request, write) in requests.Zip(writes))
            request.Ticket = write.Ticket;
        var replies = _shard.Write(requests);
        Assert.True(_shard.AreEqual);
        return replies;
    }
}
