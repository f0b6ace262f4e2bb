namespace ShardStore.Engine.Tests;

public sealed class GeoAreaTests
{
    private readonly Random _random = new(1);

    [Fact]
    public void Each_point_of_an_area_lies_in_exactly_one_of_its_ranges()
    {
        var (room, inside) = (new (long Start, long End)[GeoArea.RangesMax], 0);
        for (var round = 0; round < 4_000; round++)
        {
            var meters = Math.Pow(10, _random.NextDouble() * 7.5);
            var isBox = round % 2 == 0;
            var height = isBox ? meters * 2 * _random.NextDouble() : meters;
            var area = new GeoArea(Near(default, 95), meters, height, isBox);
            var ranges = area.Cover(room).ToArray();
            for (var i = 0; i < 50; i++)
            {
                var score = Near(area.Center, meters / 40_000).Score;
                if (!area.Contains(GeoPoint.OfScore(score), out _))
                    continue;
                inside++;
                Assert.Single(ranges, range => score >= range.Start && score < range.End);
            }
        }
        Assert.InRange(inside, 10_000, 100_000);
    }

    /// <summary>Replicas store these results, so they must be the same on every platform and in every release.
    /// </summary>
    [Fact]
    public void The_trigonometry_is_accurate_and_its_bits_are_pinned()
    {
        ulong hash = 0;
        for (var i = -10_000; i <= 10_000; i++)
        {
            var (angle, sine) = (i * Math.PI / 10_000, Math.Abs(i) / 10_000.0);
            Check(Math.Sin(angle), PortableMath.Sin(angle));
            Check(Math.Cos(angle), PortableMath.Cos(angle));
            Check(Math.Asin(sine), PortableMath.Asin(sine));
        }
        Assert.Equal(0x467CD56B8151147AUL, hash);

        void Check(double expected, double actual)
        {
            Assert.Equal(expected, actual, Math.Abs(expected) * 1e-15);
            hash = (hash * 31) + BitConverter.DoubleToUInt64Bits(actual);
        }
    }

    /// <summary>Points beyond the map either wrap around or end up exactly on its edge.</summary>
    private GeoPoint Near(GeoPoint center, double degrees)
    {
        var longitude = center.Longitude + ((_random.NextDouble() - 0.5) * 4 * degrees);
        var latitude = center.Latitude + ((_random.NextDouble() - 0.5) * 2 * degrees);
        return new(_random.Next(2) == 0 ? Math.Clamp(longitude, -180, 180) : Math.IEEERemainder(longitude, 360),
            Math.Clamp(latitude, -GeoPoint.LatitudeMax, GeoPoint.LatitudeMax));
    }
}
