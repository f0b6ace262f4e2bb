using System.Globalization;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Parses and prints positions and distances.</summary>
internal static class GeoText
{
    private const int NumberBytesMax = 32;

    public static GeoPoint ParsePoint(ReadOnlySpan<byte> longitude, ReadOnlySpan<byte> latitude, int level)
    {
        var point = new GeoPoint(Score.Parse(longitude, level), Score.Parse(latitude, level));
        return point.IsValid ? point : throw new CommandException(string.Create(CultureInfo.InvariantCulture,
            $"ERR invalid longitude,latitude pair {point.Longitude:F6},{point.Latitude:F6}"));
    }

    /// <summary>Returns the length of a unit in meters.</summary>
    public static double ParseUnit(ReadOnlySpan<byte> unit) =>
        Token.Is(unit, "M"u8) ? 1 : Token.Is(unit, "KM"u8) ? 1000
        : Token.Is(unit, "FT"u8) ? 0.3048 : Token.Is(unit, "MI"u8) ? 1609.34
        : throw new CommandException("ERR unsupported unit provided. please use M, KM, FT, MI");

    public static void WriteDistance(this RespWriter reply, double distance)
    {
        Span<byte> text = stackalloc byte[NumberBytesMax];
        distance.TryFormat(text, out var length, "F4", CultureInfo.InvariantCulture);
        reply.WriteBulk(text[..length]);
    }

    public static void WritePoint(this ReadContext context, GeoPoint point)
    {
        Span<byte> text = stackalloc byte[NumberBytesMax];
        context.Reply.WriteArrayHeader(2);
        foreach (var degrees in (ReadOnlySpan<double>)[point.Longitude, point.Latitude])
        {
            if (Features.ShortestPositions.IsEnabledAt(context.Level))
            {
                context.WriteScore(degrees);
                continue;
            }
            degrees.TryFormat(text, out var length, "F17", CultureInfo.InvariantCulture);
            context.Reply.WriteDouble(text[..length].TrimEnd((byte)'0').TrimEnd((byte)'.'));
        }
    }
}
