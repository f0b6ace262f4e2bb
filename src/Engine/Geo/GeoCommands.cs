using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>Stores and reads positions, which are the scores of a sorted set.</summary>
internal static class GeoCommands
{
    public static CommandSpec[] All =>
    [
        Write("geoadd", -5, Grows, Add, "Add members with their positions"),
        Read("geopos", -2, Slow, Positions, "Get the positions of members"),
        Read("geohash", -2, Slow, Geohashes, "Get the positions of members as geohashes"),
        Read("geodist", -4, Slow, Distance, "Get the distance between two members"),
    ];

    public static GeoPoint? PositionOf(this ScoredMembers members, ReadOnlySpan<byte> member) =>
        members.ScoreOf(member) is { } score ? GeoPoint.OfScore(score) : null;

    /// <summary>GEOADD key [NX|XX] [CH] longitude latitude member ...</summary>
    private static void Add(ShardContext context, ArgumentList arguments)
    {
        var (onlyNew, onlyExisting, countsChanged) = (false, false, false);
        var triples = arguments.Slice(2);
        for (; triples.Count > 0; triples = triples.Slice(1))
        {
            if (Token.Is(triples[0], "NX"u8))
                onlyNew = true;
            else if (Token.Is(triples[0], "XX"u8))
                onlyExisting = true;
            else if (Token.Is(triples[0], "CH"u8))
                countsChanged = true;
            else
                break;
        }
        CommandException.ThrowIf(triples.Count == 0 || triples.Count % 3 != 0 || (onlyNew && onlyExisting));
        for (var i = 0; i < triples.Count; i += 3)
            GeoText.ParsePoint(triples[i], triples[i + 1], context.Level);
        var members = ScoredMembers.Open(context, arguments[1]);
        var (before, changed) = (members.Count, 0);
        for (var i = 0; i < triples.Count; i += 3)
        {
            var old = members.ScoreOf(triples[i + 2]);
            var score = GeoText.ParsePoint(triples[i], triples[i + 1], context.Level).Score;
            if (old is null ? onlyExisting : onlyNew || old == score)
                continue;
            members.Set(triples[i + 2], score, old);
            changed++;
        }
        if (changed > 0)
            members.Collection.Save(arguments[1], "zadd"u8);
        context.Reply.WriteInteger(countsChanged ? changed : members.Count - before);
    }

    private static void Positions(ReadContext context, ArgumentList arguments) =>
        WriteEach(context, arguments, GeoText.WritePoint, reply => reply.WriteNullArray());

    private static void Geohashes(ReadContext context, ArgumentList arguments) =>
        WriteEach(context, arguments, WriteGeohash, reply => reply.WriteNull());

    private static void WriteGeohash(ReadContext context, GeoPoint point)
    {
        Span<byte> text = stackalloc byte[GeoPoint.GeohashLength];
        point.WriteGeohash(text);
        context.Reply.WriteBulk(text);
    }

    private static void WriteEach(
        ReadContext context, ArgumentList arguments, Action<ReadContext, GeoPoint> write,
        Action<RespWriter> writeAbsent)
    {
        var members = ScoredMembers.Open(context, arguments[1]);
        context.Reply.WriteArrayHeader(arguments.Count - 2);
        for (var i = 2; i < arguments.Count; i++)
        {
            if (members.PositionOf(arguments[i]) is { } point)
                write(context, point);
            else
                writeAbsent(context.Reply);
        }
    }

    private static void Distance(ReadContext context, ArgumentList arguments)
    {
        CommandException.ThrowIf(arguments.Count > 5);
        var unitMeters = arguments.Count == 5 ? GeoText.ParseUnit(arguments[4]) : 1;
        var members = ScoredMembers.Open(context, arguments[1]);
        if (members.PositionOf(arguments[2]) is { } from && members.PositionOf(arguments[3]) is { } to)
            context.Reply.WriteDistance(from.MetersTo(to) / unitMeters);
        else
            context.Reply.WriteNull();
    }
}
