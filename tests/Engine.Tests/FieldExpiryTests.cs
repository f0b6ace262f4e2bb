namespace ShardStore.Engine.Tests;

public sealed class FieldExpiryTests
{
    [Fact]
    public void Times_are_set_under_conditions_and_kept_only_by_increments() => Script.Run(
        """
        hset h a 1 b 2 c 3 -> :3
        hexpire h 100 fields 2 a none -> [:1, :-2]
        hexpire h 200 nx fields 2 a b -> [:0, :1]
        hexpire h 150 gt fields 3 a b c -> [:1, :0, :0]
        httl h fields 4 a b c none -> [:150, :200, :-1, :-2]
        hincrby h a 1 -> :2
        hset h b 5 -> :0
        hpexpiretime h fields 2 a b -> [:1800000150000, :-1]
        hpersist h fields 3 a b none -> [:1, :-1, :-2]
        hexpire h 1 fields 2 a -> -ERR The `numfields` parameter must match the number of arguments
        hexpire h 0 fields 3 a b c -> [:2, :2, :2]
        exists h -> :0
        """);

    [Fact]
    public void An_expired_field_is_absent_at_once_and_the_last_one_takes_its_key_with_it()
    {
        var shard = new Replicas();
        shard.Write("hset h a 1 b 2", "hpexpire h 10 fields 1 a", "hpexpire h 20 fields 1 b");
        shard.NowMs += 10;

        // Another node's clock may be behind, so the answer counts only once the log has reached this time.
        Assert.Equal((":1", false), (shard.Read("hlen h", out var stands), stands));
        Assert.Equal(
            ["*1\r\n$1\r\nb", "$-1", "$1\r\nb", ":0"], shard.Write("hkeys h", "hget h a", "hrandfield h", "hdel h a"));
        Assert.True(shard.Expire());
        Assert.False(shard.Expire());
        shard.NowMs += 10;
        Assert.True(shard.Expire());

        Assert.Equal(0, shard.Leader.Store.LiveBytes);
        Assert.True(shard.AreEqual);
    }
}
