using static ShardStore.Engine.GeoPoint;
using static ShardStore.Engine.PortableMath;

namespace ShardStore.Engine;

/// <summary>A circle or a box around a center. A circle has its radius as both extents. Unit: meters.</summary>
internal readonly record struct GeoArea(GeoPoint Center, double HalfWidth, double HalfHeight, bool IsBox)
{
    public const int RangesMax = 10;

    private const long CellCount = 1 << GridBits;
    private const double EquatorMeters = 40_075_452.74;

    /// <summary>Redis returns unsorted results in this order of cells.</summary>
    private static readonly (int East, int North)[] s_neighbors =
        [(0, 0), (0, 1), (0, -1), (1, 0), (-1, 0), (1, 1), (-1, 1), (1, -1), (-1, -1)];

    /// <summary>The width of a box is measured at the latitude of the point.</summary>
    public bool Contains(GeoPoint point, out double meters)
    {
        meters = Center.MetersTo(point);
        var corner = new GeoPoint(Center.Longitude, point.Latitude);
        return IsBox
            ? Center.MetersTo(corner) <= HalfHeight && point.MetersTo(corner) <= HalfWidth
            : meters <= HalfWidth;
    }

    /// <summary>Returns disjoint ranges of scores, each without its end, that include all points of the area. They
    /// are the cell of the center and its neighbors, in a grid that is coarse enough.</summary>
    public Span<(long Start, long End)> Cover(Span<(long Start, long End)> ranges)
    {
        var columns = Extent.Of(Center.Longitude, ReachEast() / RadiansPerDegree, LongitudeMax);
        var rows = Extent.Of(Center.Latitude, HalfHeight / EarthRadiusMeters / RadiansPerDegree, LatitudeMax);
        rows = rows with { First = Math.Max(rows.First, 0), Last = Math.Min(rows.Last, CellCount - 1) };
        var shift = FinestShift();
        while (shift < GridBits - 1 && (columns.ExceedsNeighbors(shift) || rows.ExceedsNeighbors(shift)))
            shift++;
        var count = 0;
        foreach (var (east, north) in s_neighbors)
        {
            if (!columns.Reaches(east, shift, out var column) || !rows.Reaches(north, shift, out var row))
                continue;
            var start = Interleave(column, row);
            var range = (start, start + (1L << (2 * shift)));
            if (!ranges[..count].Contains(range))
                ranges[count++] = range;
        }
        // A point exactly on the eastern or northern edge has a score beyond those of the grid.
        if (columns.First <= 0 || Math.Max(columns.Last, rows.Last) >= CellCount - 1)
            ranges[count++] = (CellCount * CellCount, 4 * CellCount * CellCount);
        return ranges[..count];
    }

    /// <summary>Returns how many bits to drop from a column, so that a cell is about as wide as the area.</summary>
    private int FinestShift()
    {
        var radius = IsBox ? Math.Sqrt((HalfWidth * HalfWidth) + (HalfHeight * HalfHeight)) : HalfWidth;
        var narrowing = Math.Abs(Center.Latitude) switch { > 80 => 4, > 66 => 2, _ => 1 };
        return GridBits - Math.Clamp(Math.ILogB(EquatorMeters / (2 * radius * narrowing)), 1, GridBits);
    }

    /// <summary>The largest difference in longitude between the center and a point of the area, in radians.</summary>
    private double ReachEast()
    {
        var angle = Math.Min(HalfWidth / EarthRadiusMeters, Math.PI);
        var latitude = Math.Abs(Center.Latitude) * RadiansPerDegree;
        var highest = latitude + (HalfHeight / EarthRadiusMeters);
        if (IsBox)
            return 2 * Asin(Math.Min(Sin(angle / 2) / Cos(Math.Min(highest, LatitudeMax * RadiansPerDegree)), 1));
        return highest >= Math.PI / 2 ? Math.PI : Asin(Math.Min(Sin(angle) / Cos(latitude), 1));
    }

    /// <summary>The columns or rows of the finest grid that the area touches. They may wrap around.</summary>
    private readonly record struct Extent(long First, long Middle, long Last)
    {
        public static Extent Of(double center, double reach, double limit) => new(
            CellOf(center - reach, limit), Math.Min(CellOf(center, limit), CellCount - 1),
            CellOf(center + reach, limit));

        public bool ExceedsNeighbors(int shift) => Reaches(-2, shift, out _) || Reaches(2, shift, out _);

        public bool Reaches(int offset, int shift, out long start)
        {
            var cell = (Middle >> shift) + offset;
            start = (cell << shift) & (CellCount - 1);
            return cell >= First >> shift && cell <= Last >> shift;
        }
    }
}
