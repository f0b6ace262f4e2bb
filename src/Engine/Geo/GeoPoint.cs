using static ShardStore.Engine.PortableMath;

namespace ShardStore.Engine;

/// <summary>A position in degrees. As in Redis, its score in a sorted set interleaves the bits of its column and row
/// in a grid of 2^26 by 2^26 cells, so that each cell of a coarser grid is one range of scores.</summary>
internal readonly record struct GeoPoint(double Longitude, double Latitude)
{
    public const int GridBits = 26;
    public const double LongitudeMax = 180;

    /// <summary>The edge of the Web Mercator projection.</summary>
    public const double LatitudeMax = 85.05112878;
    public const double EarthRadiusMeters = 6372797.560856;
    public const double RadiansPerDegree = Math.PI / 180;
    public const int GeohashLength = 11;

    public bool IsValid => Math.Abs(Longitude) <= LongitudeMax && Math.Abs(Latitude) <= LatitudeMax;

    public long Score => Interleave(CellOf(Longitude, LongitudeMax), CellOf(Latitude, LatitudeMax));

    /// <summary>Returns the center of the score's cell. Any score gives a valid position.</summary>
    public static GeoPoint OfScore(double score)
    {
        var bits = (ulong)(long)score;
        return new(CenterOf(EvenBits(bits >> 1), LongitudeMax), CenterOf(EvenBits(bits), LatitudeMax));
    }

    /// <summary>Returns the column or row of a coordinate on an axis from -limit to limit.</summary>
    public static long CellOf(double degrees, double limit) =>
        (long)Math.Floor((degrees + limit) / (2 * limit) * (1 << GridBits));

    public static long Interleave(long column, long row)
    {
        long bits = 0;
        for (var bit = 0; bit <= GridBits; bit++)
            bits |= (((column >> bit & 1) << 1) | (row >> bit & 1)) << (2 * bit);
        return bits;
    }

    /// <summary>The great-circle distance by the haversine formula.</summary>
    public double MetersTo(GeoPoint other)
    {
        var (from, to) = (Latitude * RadiansPerDegree, other.Latitude * RadiansPerDegree);
        if (Longitude == other.Longitude)
            return EarthRadiusMeters * Math.Abs(to - from);
        var east = Sin(((other.Longitude * RadiansPerDegree) - (Longitude * RadiansPerDegree)) / 2);
        var north = Sin((to - from) / 2);
        var haversine = (north * north) + (Cos(from) * Cos(to) * east * east);
        return 2 * EarthRadiusMeters * Asin(Math.Sqrt(Math.Min(haversine, 1)));
    }

    /// <summary>Writes the standard geohash, whose grid reaches the poles. Redis pads ten digits with a zero.</summary>
    public void WriteGeohash(Span<byte> into)
    {
        var bits = Interleave(CellOf(Longitude, LongitudeMax), CellOf(Latitude, 90)) >> 2 << 5;
        for (var i = GeohashLength - 1; i >= 0; i--, bits >>= 5)
            into[i] = "0123456789bcdefghjkmnpqrstuvwxyz"u8[(int)(bits & 31)];
    }

    private static double CenterOf(double cell, double limit)
    {
        return Math.Min((Edge(cell) + Edge(cell + 1)) / 2, limit);

        double Edge(double at) => (at / (1 << GridBits) * (2 * limit)) - limit;
    }

    private static uint EvenBits(ulong bits)
    {
        uint even = 0;
        for (var bit = 0; bits != 0; bit++, bits >>= 2)
            even |= (uint)(bits & 1) << bit;
        return even;
    }
}
