using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>The commands that change JSON arrays.</summary>
internal static class JsonArrayCommands
{
    public static CommandSpec[] All => Features.Json.Gate(
        ReadWrite("json.arrappend", -4, Grows, Append, "Append values to JSON arrays"),
        ReadWrite("json.arrinsert", -5, Grows, Insert, "Insert values into JSON arrays"),
        ReadWrite("json.arrpop", -2, Slow, Pop, "Remove and return an element of JSON arrays"),
        ReadWrite("json.arrtrim", 5, Slow, Trim, "Keep only a range of JSON arrays"));

    public static long Index(ReadOnlySpan<byte> text) => Token.Integer(text, error: "ERR Couldn't parse as integer");

    /// <summary>The existing element that is nearest to an index, which counts from the end if it is negative.
    /// </summary>
    public static int Nearest(long index, int count) =>
        (int)Math.Max(0, index < 0 ? index + count : Math.Min(index, count - 1));

    private static void Append(ShardContext context, ArgumentList arguments)
    {
        using var call = JsonCall.Begin(context, arguments);
        call.Parse(arguments.Slice(3));
        call.Edit(arguments[1], new Insertion(null, arguments.Count - 3), "json.arrappend"u8);
    }

    private static void Insert(ShardContext context, ArgumentList arguments)
    {
        using var call = JsonCall.Begin(context, arguments);
        call.Parse(arguments.Slice(4));
        call.Edit(arguments[1], new Insertion(Index(arguments[3]), arguments.Count - 4), "json.arrinsert"u8);
    }

    private static void Pop(ShardContext context, ArgumentList arguments)
    {
        Token.CheckCount(arguments, 4, "json.arrpop");
        using var call = JsonCall.Begin(context, arguments);
        // Older releases pop the last element if the index is not a number, such as a second path.
        var index = arguments.Count > 3 && (Features.SurplusArguments.IsEnabledAt(context.Level)
            || Token.TryInteger(arguments[3], out _)) ? Index(arguments[3]) : -1;
        call.Edit(arguments[1], new Removal(index), "json.arrpop"u8);
    }

    private static void Trim(ShardContext context, ArgumentList arguments)
    {
        using var call = JsonCall.Begin(context, arguments);
        call.Edit(arguments[1], new Trimming(Index(arguments[3]), Index(arguments[4])), "json.arrtrim"u8);
    }

    private readonly struct Insertion(long? index, int added) : IJsonEdit
    {
        public JsonKind Kind => JsonKind.Array;

        public long Prepare(JsonCall call, JsonItem value)
        {
            var count = call.Tree.CountOf(value);
            CommandException.ThrowIf(index < -count || index > count, "ERR index out of bounds");
            call.CheckDepth(value.Depth + 1);
            call.Reply.WriteInteger(count + added);
            return call.Input.Text.Length + 1;
        }

        public bool Apply(JsonCall call, JsonItem value)
        {
            call.Cursor.Insert((int)(index ?? 0) + (index >= 0 ? 0 : call.Tree.CountOf(value)), call.Input.Span);
            return true;
        }
    }

    private readonly struct Removal(long index) : IJsonEdit
    {
        public JsonKind Kind => JsonKind.Array;

        public long Prepare(JsonCall call, JsonItem value)
        {
            if (!call.Tree.TryChild(value, Nearest(index, call.Tree.CountOf(value)), out var element))
            {
                call.Reply.WriteNull();
                return 0;
            }
            var printer = new JsonPrinter(call, call.Reply);
            printer.Write(element);
            printer.EndBulk();
            return 0;
        }

        public bool Apply(JsonCall call, JsonItem value)
        {
            var count = call.Tree.CountOf(value);
            call.Cursor.Remove(Nearest(index, count), Math.Min(count, 1));
            return count > 0;
        }
    }

    private readonly struct Trimming(long first, long last) : IJsonEdit
    {
        public JsonKind Kind => JsonKind.Array;

        public long Prepare(JsonCall call, JsonItem value)
        {
            call.Reply.WriteInteger(KeptOf(call.Tree.CountOf(value)));
            return 0;
        }

        public bool Apply(JsonCall call, JsonItem value)
        {
            var count = call.Tree.CountOf(value);
            var (start, kept) = (Nearest(first, count), KeptOf(count));
            call.Cursor.Remove(start + kept, count - start - kept);
            call.Cursor.Remove(0, start);
            return true;
        }

        private int KeptOf(int count) =>
            first >= count ? 0 : Math.Clamp(Nearest(last, count) - Nearest(first, count) + 1, 0, count);
    }
}
