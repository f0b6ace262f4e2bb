namespace ShardStore.Resp.Tests;

public sealed class ReplyBudgetTests
{
    private const int MiB = 1 << 20;
    private readonly ReplyBudget _budget = new(16 * MiB);

    [Fact]
    public void A_reply_counts_until_it_is_cleared_and_a_short_one_does_not_count()
    {
        var reply = Reply(1000);
        Assert.Equal(0, _budget.Bytes);
        reply.WriteBulk(new byte[MiB]);
        Assert.InRange(_budget.Bytes, MiB, MiB + 2000);
        reply.Clear();
        Assert.Equal(0, _budget.Bytes);
    }

    [Fact]
    public void Bytes_beyond_the_budget_are_counted_exactly_and_truncation_makes_the_reply_whole_again()
    {
        var (limited, unlimited) = (new RespWriter { Budget = _budget }, new RespWriter());
        foreach (var reply in new[] { limited, unlimited })
        {
            reply.WriteOk();
            reply.WriteBulk(new byte[9 * MiB]);
            reply.WriteError("ERR text");
            reply.WriteInteger(-12345);
            reply.InsertArrayHeader(5, 3);
        }
        Assert.Equal((true, unlimited.Length, 0L), (limited.IsDropped, limited.Length, _budget.Bytes));
        limited.Truncate(5);
        limited.WriteInteger(1);
        Assert.False(limited.IsDropped);
        Assert.Equal("+OK\r\n:1\r\n"u8, limited.Written);
    }

    [Fact]
    public void Large_replies_leave_room_for_ordinary_ones_and_for_those_of_applied_writes()
    {
        Assert.False(Reply(7 * MiB).IsDropped);
        Assert.False(Reply(4 * MiB).IsDropped);
        Assert.True(Reply(2 * MiB).IsDropped);
        Assert.False(Reply(MiB / 2).IsDropped);
        var applied = new RespWriter { Budget = _budget, MayOverdraw = true };
        applied.WriteBulk(new byte[7 * MiB]);
        Assert.False(applied.IsDropped);
    }

    [Fact]
    public void Required_bytes_are_kept_without_any_budget()
    {
        var reply = new RespWriter { Budget = ReplyBudget.None };
        reply.Require(MiB);
        for (var i = 0; i < MiB / 4; i++)
            reply.WriteInteger(1);
        Assert.Equal((false, MiB), (reply.IsDropped, reply.Written.Length));
        reply.WriteBulk(new byte[1000]);
        Assert.True(reply.IsDropped);
        reply.Clear();
    }

    [Fact]
    public void A_complete_reply_returns_what_it_has_reserved_in_excess()
    {
        var reply = Reply(10);
        Assert.True(reply.TryReserve(8 * MiB));
        Assert.False(Reply(10).TryReserve(MiB));
        reply.Trim();
        Assert.InRange(_budget.Bytes, 0, ReplyBudget.FreeBytes);
    }

    private RespWriter Reply(int bytes)
    {
        var reply = new RespWriter { Budget = _budget };
        reply.WriteBulk(new byte[bytes]);
        return reply;
    }
}
