using System.Text;
using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;
using static ShardStore.Engine.KeySpec;

namespace ShardStore.Engine;

/// <summary>The union, intersection and difference of sorted sets.</summary>
internal static class SortedAlgebraCommands
{
    public static CommandSpec[] All =>
    [
        .. Combining("zunion", SetOperation.Union, "union"),
        .. Combining("zinter", SetOperation.Intersection, "intersection"),
        .. Combining("zdiff", SetOperation.Difference, "difference"),
        Read("zintercard", -3, Slow, CountIntersection, "Count the members of the intersection of sorted sets")
            .On(KeysCountedAt(1, KeyPermissions.Read)),
    ];

    private static CommandSpec[] Combining(string name, SetOperation operation, string noun)
    {
        var storing = name + "store";
        return
        [
            Read(name, -3, Slow, (c, a) => Combine(c, a, operation, name), $"Get the {noun} of sorted sets")
                .On(KeysCountedAt(1, KeyPermissions.Read)),
            Write(storing, -4, Grows, (c, a) => Store(c, a, operation, storing), $"Store the {noun} of sorted sets")
                .On(Key(1, KeyPermissions.Write), KeysCountedAt(2, KeyPermissions.Read)),
        ];
    }

    private static void Combine(ReadContext context, ArgumentList arguments, SetOperation operation, string name)
    {
        var keys = KeysOf(arguments.Slice(1), name);
        var result = new SetAlgebra(context, keys, operation, allowsSorted: true);
        var withScores = ParseOptions(result, operation, keys.Count, arguments.Slice(2 + keys.Count), context.Level);
        List<ScoredElement> sorted = [];
        while (result.MoveNext())
            sorted.Add(ScoredElement.Hold(context, result.CombinedScore, result.Member));
        sorted.Sort();
        var reply = new ScoredReply(context, withScores);
        reply.WriteHeader(sorted.Count);
        foreach (var (score, member) in sorted)
            reply.Write(member, score);
    }

    private static void Store(ShardContext context, ArgumentList arguments, SetOperation operation, string name)
    {
        var keys = KeysOf(arguments.Slice(2), name);
        var result = new SetAlgebra(context, keys, operation, allowsSorted: true);
        CommandException.ThrowIf(
            ParseOptions(result, operation, keys.Count, arguments.Slice(3 + keys.Count), context.Level));
        var target = new ScoredMembers(context.Create(arguments[1], KeyType.SortedSet));
        while (result.MoveNextInto(target.Collection, arguments[1]))
            target.Set(result.Member, result.CombinedScore);
        target.Collection.Save(arguments[1], Encoding.ASCII.GetBytes(name));
        context.Reply.WriteInteger(target.Count);
    }

    private static void CountIntersection(ReadContext context, ArgumentList arguments)
    {
        var keys = KeysOf(arguments.Slice(1), "zintercard");
        var result = new SetAlgebra(context, keys, SetOperation.Intersection, allowsSorted: true);
        context.Reply.WriteInteger(result.Count(SetAlgebra.ParseLimit(arguments.Slice(2 + keys.Count))));
    }

    private static ArgumentList KeysOf(ArgumentList arguments, string name)
    {
        var count = Token.Integer(arguments[0]);
        if (count < 1)
            throw new CommandException($"ERR at least 1 input key is needed for '{name}' command");
        CommandException.ThrowIf(count >= arguments.Count);
        return arguments.Slice(1, (int)count);
    }

    /// <summary>Applies WEIGHTS and AGGREGATE, and returns whether WITHSCORES was given.</summary>
    private static bool ParseOptions(
        SetAlgebra result, SetOperation operation, int inputs, ArgumentList options, int level)
    {
        var (withScores, hasWeights) = (false, operation != SetOperation.Difference);
        for (var i = 0; i < options.Count; i++)
        {
            if (hasWeights && i + inputs < options.Count && Token.Is(options[i], "WEIGHTS"u8))
            {
                for (var input = 0; input < inputs; input++)
                    result.SetWeight(input, Score.Parse(options[++i], level, "ERR weight value is not a float"));
            }
            else if (hasWeights && i + 1 < options.Count && Token.Is(options[i], "AGGREGATE"u8))
            {
                var counts = Token.Is(options[++i], "COUNT"u8) && Features.NewerCommands.IsEnabledAt(level);
                result.IgnoreScores(counts);
                result.Aggregate = counts || Token.Is(options[i], "SUM"u8) ? SetAlgebra.Sum
                    : Token.Is(options[i], "MIN"u8) ? double.MinNumber
                    : Token.Is(options[i], "MAX"u8) ? double.MaxNumber : throw new CommandException();
            }
            else
            {
                CommandException.ThrowIf(!Token.Is(options[i], "WITHSCORES"u8));
                withScores = true;
            }
        }
        return withScores;
    }
}

/// <summary>An element that is sorted in memory, by its score and then by its bytes.</summary>
internal readonly record struct ScoredElement(double Score, byte[] Bytes) : IComparable<ScoredElement>
{
    public static ScoredElement Hold(ReadContext context, double score, ReadOnlySpan<byte> bytes)
    {
        context.Hold(bytes.Length + WorkBudget.Element);
        return new ScoredElement(score, bytes.ToArray());
    }

    public int CompareTo(ScoredElement other) =>
        Score == other.Score ? Bytes.AsSpan().SequenceCompareTo(other.Bytes) : Score.CompareTo(other.Score);
}
