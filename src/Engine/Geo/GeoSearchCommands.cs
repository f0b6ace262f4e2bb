using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>Finds the members in a circle or a box.</summary>
internal static class GeoSearchCommands
{
    /// <summary>The work of computing one distance, in the units of <see cref="WorkBudget"/>.</summary>
    private const int DistanceWork = 128;

    public static CommandSpec[] All =>
    [
        Reading("geosearch", -7, GeoSyntax.Search, "Find the members in a circle or a box"),
        Reading("georadius_ro", -6, GeoSyntax.Radius, "Find the members near a position"),
        Reading("georadiusbymember_ro", -5, GeoSyntax.RadiusByMember, "Find the members near another one"),
        Storing("geosearchstore", -8, GeoSyntax.Search, "Store the members in a circle or a box")
            .On(Key(1, KeyPermissions.Write), Key(2, KeyPermissions.Read)),
        Storing("georadius", -6, GeoSyntax.Radius, "Find or store the members near a position").On(RadiusKeys(6)),
        Storing("georadiusbymember", -5, GeoSyntax.RadiusByMember, "Find or store the members near another one")
            .On(RadiusKeys(5)),
    ];

    private static CommandSpec Reading(string name, int arity, GeoSyntax syntax, string summary) =>
        Read(name, arity, Slow, (c, a) => Reply(c, new GeoQuery(c, a, syntax, mayStore: false)), summary);

    private static CommandSpec Storing(string name, int arity, GeoSyntax syntax, string summary) =>
        Write(name, arity, Grows, (c, a) => StoreOrReply(c, a, syntax), summary);

    private static KeySpec[] RadiusKeys(int optionsAt) =>
    [
        Key(1, KeyPermissions.Read),
        KeysAfter("STORE"u8, optionsAt, KeyPermissions.Write) with { Last = 0 },
        KeysAfter("STOREDIST"u8, optionsAt, KeyPermissions.Write) with { Last = 0 },
    ];

    private static void StoreOrReply(ShardContext context, ArgumentList arguments, GeoSyntax syntax)
    {
        var query = new GeoQuery(context, arguments, syntax, mayStore: true);
        if (query.DestinationAt == 0)
        {
            Reply(context, query);
            return;
        }
        var key = arguments[query.DestinationAt];
        var result = new ScoredMembers(context.Create(key, KeyType.SortedSet));
        foreach (var (meters, rank) in Find(context, query))
        {
            var score = query.StoresDistance ? meters / query.UnitMeters : query.Members.ScoreAt(rank);
            result.Set(query.Members.MemberAt(rank), score);
        }
        result.Collection.Save(key, syntax == GeoSyntax.Search ? "geosearchstore"u8 : "georadiusstore"u8);
        context.Reply.WriteInteger(result.Count);
    }

    private static void Reply(ReadContext context, in GeoQuery query)
    {
        var (reply, found) = (context.Reply, Find(context, query));
        reply.WriteArrayHeader(found.Count);
        foreach (var (meters, rank) in found)
        {
            if (query.DetailCount > 0)
                reply.WriteArrayHeader(1 + query.DetailCount);
            context.WriteElement(query.Members.MemberAt(rank));
            if (query.WithDistance)
                reply.WriteDistance(meters / query.UnitMeters);
            if (query.WithScore)
                reply.WriteInteger((long)query.Members.ScoreAt(rank));
            if (query.WithPosition)
                context.WritePoint(GeoPoint.OfScore(query.Members.ScoreAt(rank)));
        }
    }

    private static List<(double Meters, long Rank)> Find(ReadContext context, in GeoQuery query)
    {
        List<(double Meters, long Rank)> found = [];
        var (members, enough) = (query.Members, query.TakesAny ? query.Count : long.MaxValue);
        foreach (var scores in query.Area.Cover(stackalloc (long, long)[GeoArea.RangesMax]))
        {
            var end = members.CountBelow(scores.End, orEqual: false);
            var first = members.CountBelow(scores.Start, orEqual: false);
            for (var rank = first; rank < end && found.Count < enough; rank++)
            {
                context.Keys.Budget.Charge(DistanceWork);
                if (!query.Area.Contains(GeoPoint.OfScore(members.ScoreAt(rank)), out var meters))
                    continue;
                context.Hold(0);
                found.Add((meters, rank));
            }
        }
        // The ranks break ties, so that the result does not depend on the sorting algorithm.
        if (query.Order > 0)
            found.Sort();
        else if (query.Order < 0)
            found.Sort(static (one, other) => (other.Meters, one.Rank).CompareTo((one.Meters, other.Rank)));
        return query.Count < found.Count ? found[..(int)query.Count] : found;
    }
}
