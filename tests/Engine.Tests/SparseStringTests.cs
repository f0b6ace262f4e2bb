using ShardStore.Tests;

namespace ShardStore.Engine.Tests;

/// <summary>The compression of bitmaps in RDB files.</summary>
public sealed class SparseStringTests
{
    [Fact]
    public void Runs_of_any_length_are_read_back()
    {
        var random = TestSeed.NewRandom();
        for (var zeros = 0; zeros < 600; zeros++)
        {
            var other = new byte[random.Next(70)];
            random.NextBytes(other);
            byte[] value = [.. other.Take(zeros % 3), .. new byte[zeros], .. other, .. new byte[random.Next(300)]];
            var writer = new RdbWriter();

            writer.WriteSparseString(value);

            var reader = new RdbReader(writer.Written, value.Length);
            Assert.Equal(value, reader.ReadString().ToArray());
            Assert.True(reader.Rest.IsEmpty);
        }
    }

    [Fact]
    public void A_dumped_bitmap_shrinks_as_far_as_the_format_allows()
    {
        var (dumped, packed) = (new RdbWriter(), new RdbWriter());
        dumped.WriteString([.. new byte[880_000], 1]);

        packed.WriteValue(RdbType.String, dumped.Written);

        Assert.InRange(packed.Written.Length, 10_000, 10_050);
    }
}
