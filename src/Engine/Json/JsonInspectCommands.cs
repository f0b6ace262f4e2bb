using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>The commands that describe JSON values. They treat missing keys and paths in different ways, as they do in
/// RedisJSON.</summary>
internal static class JsonInspectCommands
{
    public static CommandSpec[] All => Features.Json.Gate(
        Read("json.type", -2, Slow, Type, "Get the types of JSON values").AtMost(3),
        Read("json.strlen", -2, Slow, StringLength, "Get the lengths of JSON strings").AtMost(3),
        Read("json.arrlen", -2, Slow, ArrayLength, "Get the lengths of JSON arrays").AtMost(3),
        Read("json.arrindex", -4, Slow, IndexOf, "Find a value in JSON arrays"),
        Read("json.objlen", -2, Slow, ObjectLength, "Count the members of JSON objects").AtMost(3),
        Read("json.objkeys", -2, Slow, Names, "Get the names in JSON objects").AtMost(3),
        new("json.debug", -2, CommandFlags.None, "Measure JSON values")
        {
            Subcommands =
            [
                .. Features.Json.Gate(
                    Measure("memory", (call, value) => call.Reply.WriteInteger(call.Tree.SizeOf(value))),
                    Measure("fields", (call, value) =>
                        call.Reply.WriteInteger(value.IsContainer ? ShapeOf(call, value).Values : 1)),
                    Measure("depth", (call, value) => call.Reply.WriteInteger(ShapeOf(call, value).Depth))),
                CommandSpec.Help("json.debug"),
            ],
        });

    /// <summary>Replies for the first match of a legacy path, or with an array for all matches of a JSONPath, in which
    /// null stands for a value of another kind.</summary>
    public static void ReplyForEach(JsonCall call, JsonKind? kind, Action<JsonCall, JsonItem> write) =>
        ReplyForEach(call, kind, write, static (call, value, write) => write(call, value));

    public static CommandException WrongKind(JsonKind expected, JsonItem found) => new(
        $"WRONGTYPE wrong type of path value - expected {$"{expected}".ToLowerInvariant()} but found {found.TypeName}");

    private static void ReplyForEach<T>(JsonCall call, JsonKind? kind, T state, Action<JsonCall, JsonItem, T> write)
    {
        if (!call.Path.IsLegacy)
            call.Reply.WriteArrayHeader(call.Matches.Count);
        else if (call.Matches.Count == 0)
            throw call.Path.Missing();
        for (var i = 0; i < (call.Path.IsLegacy ? 1 : call.Matches.Count); i++)
        {
            var value = call.MoveTo(i);
            if (kind is null || value.Kind == kind)
                write(call, value, state);
            else if (call.Path.IsLegacy)
                throw WrongKind(kind.Value, value);
            else
                call.Reply.WriteNull();
        }
    }

    private static void Type(ReadContext context, ArgumentList arguments)
    {
        using var call = JsonCall.Begin(context, arguments);
        if (context.Reply.Protocol >= 3)
            context.Reply.WriteArrayHeader(1);
        if (!call.TryFind(arguments[1]) || IsLegacyMiss(call))
            context.Reply.WriteNull();
        else
            ReplyForEach(call, null, static (call, value) => call.Reply.WriteBulk(value.TypeName));
    }

    private static void StringLength(ReadContext context, ArgumentList arguments)
    {
        using var call = JsonCall.Begin(context, arguments);
        if (TryFind(call, arguments[1]))
            ReplyForEach(call, JsonKind.String, static (c, text) => c.Reply.WriteInteger(c.Unquote(text.Text).Length));
        else
            context.Reply.WriteNull();
    }

    private static void ArrayLength(ReadContext context, ArgumentList arguments)
    {
        using var call = JsonCall.Begin(context, arguments);
        if (!TryFind(call, arguments[1]))
            context.Reply.WriteNull();
        else if (call.Path.IsLegacy && call.Matches.Count > 0 && call.MoveTo(0).Kind != JsonKind.Array)
            throw call.Path.Missing(" or not an array");
        else
            ReplyForEach(call, JsonKind.Array, WriteCount);
    }

    private static void ObjectLength(ReadContext context, ArgumentList arguments)
    {
        using var call = JsonCall.Begin(context, arguments);
        if (call.TryFind(arguments[1]) && !IsLegacyMiss(call))
            ReplyForEach(call, JsonKind.Object, WriteCount);
        else if (call.Path.IsLegacy)
            context.Reply.WriteNull();
        else
            throw call.Path.Missing(" or not an object");
    }

    private static void Names(ReadContext context, ArgumentList arguments)
    {
        using var call = JsonCall.Begin(context, arguments);
        if (!TryFind(call, arguments[1]) || IsLegacyMiss(call))
            context.Reply.WriteNull();
        else if (call.Path.IsLegacy && call.MoveTo(0).Kind != JsonKind.Object)
            throw call.Path.Missing(" or not an object");
        else
            ReplyForEach(call, JsonKind.Object, WriteNames);
    }

    private static void IndexOf(ReadContext context, ArgumentList arguments)
    {
        Token.CheckCount(arguments, 6, "json.arrindex");
        using var call = JsonCall.Begin(context, arguments);
        call.Parse(arguments[3]);
        var start = arguments.Count > 4 ? JsonArrayCommands.Index(arguments[4]) : 0;
        var end = arguments.Count > 5 ? JsonArrayCommands.Index(arguments[5]) : 0;
        if (!call.TryFind(arguments[1]))
            throw call.Path.Missing();
        ReplyForEach(call, JsonKind.Array, (start, end),
            static (call, array, range) => call.Reply.WriteInteger(Search(call, array, range.start, range.end)));
    }

    private static int Search(JsonCall call, JsonItem array, long start, long end)
    {
        var count = call.Tree.CountOf(array);
        foreach (var element in call.Tree.Children(array, JsonArrayCommands.Nearest(start, count)))
        {
            if (element.Index >= (end > 0 ? end : count + end))
                break;
            if (call.Tree.AreEqual(element, call.Input))
                return element.Index;
        }
        return -1;
    }

    private static CommandSpec Measure(string name, Action<JsonCall, JsonItem> write) =>
        Read("json.debug|" + name, -3, Slow, (context, arguments) =>
        {
            using var call = JsonCall.Begin(context, arguments, pathAt: 3);
            if (call.TryFind(arguments[2]))
                ReplyForEach(call, null, write);
            else if (call.Path.IsLegacy)
                context.Reply.WriteInteger(0);
            else
                context.Reply.WriteArrayHeader(0);
        }, summary: "").On(KeySpec.Key(2, KeyPermissions.Read)).AtMost(4);

    private static (int Values, int Depth) ShapeOf(JsonCall call, JsonItem value)
    {
        var (values, depth) = (0, 0);
        foreach (var child in call.Tree.Children(value))
        {
            var inner = ShapeOf(call, child);
            (values, depth) = (values + inner.Values + 1, Math.Max(depth, inner.Depth + 1));
        }
        return (values, depth);
    }

    private static bool TryFind(JsonCall call, ReadOnlySpan<byte> key) =>
        call.TryFind(key) || (call.Path.IsLegacy ? false : throw new CommandException(JsonCall.NoKey));

    private static bool IsLegacyMiss(JsonCall call) => call.Path.IsLegacy && call.Matches.Count == 0;

    private static void WriteCount(JsonCall call, JsonItem value) => call.Reply.WriteInteger(call.Tree.CountOf(value));

    private static void WriteNames(JsonCall call, JsonItem value)
    {
        call.Reply.WriteArrayHeader(call.Tree.CountOf(value));
        foreach (var member in call.Tree.Children(value))
            call.Context.WriteElement(call.Unquote(member.Name));
    }
}
