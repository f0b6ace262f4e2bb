using System.Buffers;

namespace ShardStore.Engine.Tests;

/// <summary>Restores and forced recoveries replay logs in which small writes have overtaken a large one.</summary>
public sealed class LogReplayTests
{
    private readonly ReadOnlyMemory<byte>[] _large = Parts("APPEND key L", timeMs: 100);

    [Theory]
    [InlineData(50, "a")]
    [InlineData(100, "a")]
    [InlineData(200, "abL")]
    [InlineData(300, "abLc")]
    public void A_large_write_takes_effect_after_the_writes_that_overtook_it(long untilMs, string expected) =>
        Assert.Equal(expected, Replay(
            [Entry("SET key a", 50), _large[0], Entry("APPEND key b", 200), .. _large[1..], Entry("APPEND key c", 300)],
            untilMs));

    [Fact]
    public void A_large_write_without_its_last_part_has_no_effect()
    {
        ReadOnlyMemory<byte>[] begun = [.. _large[..^1], Entry("APPEND key a", 200)];
        var newTerm = ReadOnlyMemory<byte>.Empty;

        Assert.Equal("a", Replay(begun));
        Assert.Equal("aM", Replay([.. begun, EntryParts.Cancellation, .. Parts("APPEND key M", 300)]));
        Assert.Equal("aM", Replay([.. begun, newTerm, .. Parts("APPEND key M", 300)]));
    }

    private static string Replay(ReadOnlyMemory<byte>[] log, long untilMs = long.MaxValue)
    {
        var replicas = new Replicas();
        var replay = new LogReplay(replicas.Leader, appliedIndex: 0);
        var applied = log.TakeWhile(entry => replay.TryApply(entry, untilMs)).Count();
        Assert.Equal((ulong)applied, replay.Index);
        return replicas.Read("GET key").Split("\r\n")[^1];
    }

    private static ReadOnlyMemory<byte>[] Parts(string command, long timeMs) =>
        EntryParts.Split(Entry(command, timeMs).Span, partBytes: 4, interleaves: true);

    private static ReadOnlyMemory<byte> Entry(string command, long timeMs)
    {
        var entry = new ArrayBufferWriter<byte>();
        ShardStateMachine.Encode([Replicas.Request(command)], timeMs, entry);
        return entry.WrittenMemory;
    }
}
