namespace ShardStore.Engine.Tests;

public sealed class EntryPartsTests
{
    private static readonly byte[] s_payload = [.. Enumerable.Range(0, 100).Select(at => (byte)at)];

    [Theory]
    [InlineData(1, 100)]
    [InlineData(33, 4)]
    [InlineData(50, 2)]
    [InlineData(101, 1)]
    public void Only_the_last_part_returns_the_payload(int partBytes, int count)
    {
        var parts = EntryParts.Split(s_payload, partBytes);
        var collected = new EntryParts();

        Assert.Equal(count, parts.Length);
        Assert.All(parts, part => Assert.True(EntryParts.IsPart(part.Span)));
        Assert.All(parts[..^1], part => Assert.Null(collected.Add(1, part)));
        Assert.Equal(s_payload, EntryParts.Join(collected.Add(1, parts[^1])!));
    }

    [Fact]
    public void A_first_part_discards_an_unfinished_entry()
    {
        var collected = new EntryParts();
        collected.Add(1, EntryParts.Split("abcd"u8, 2)[0]);
        var parts = EntryParts.Split("wxyz"u8, 2);

        collected.Add(2, parts[0]);

        Assert.Equal("wxyz"u8.ToArray(), EntryParts.Join(collected.Add(3, parts[1])!));
    }

    [Theory]
    [InlineData("01030662", "6162")]
    [InlineData("010308", null)]
    public void Interleaving_ends_with_the_last_part_or_a_cancellation(string end, string? payload)
    {
        var (collected, first) = (new EntryParts(), EntryParts.Split("ab"u8, 1, interleaves: true)[0]);
        Assert.Equal("01030561", Convert.ToHexString(first.Span));
        collected.Add(1, first);
        Assert.True(collected.IsInterleaving);

        var pieces = collected.Add(5, Convert.FromHexString(end));

        Assert.Equal(payload, pieces is null ? null : Convert.ToHexString(EntryParts.Join(pieces)));
        Assert.True(collected is { IsEmpty: true, IsInterleaving: false });
    }

    [Fact]
    public void The_stored_format_is_version_kind_flags_and_bytes() => Assert.Equal(
        ["01030161", "01030062", "01030263"],
        EntryParts.Split("abc"u8, 1).Select(part => Convert.ToHexString(part.Span)));

    [Theory]
    [InlineData("0103")]
    [InlineData("01030961")]
    [InlineData("01030461")]
    [InlineData("01030261")]
    public void A_malformed_part_or_one_without_its_beginning_is_rejected(string hex)
    {
        var failure = Assert.Throws<InvalidDataException>(() => new EntryParts().Add(7, Convert.FromHexString(hex)));

        Assert.Contains("entry 7", failure.Message);
    }
}
