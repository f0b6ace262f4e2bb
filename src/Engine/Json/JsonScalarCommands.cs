using System.Text;
using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>The commands that change JSON numbers, strings and booleans.</summary>
internal static class JsonScalarCommands
{
    public static CommandSpec[] All => Features.Json.Gate(
        Arithmetic("json.numincrby", JsonNumber.Add, "Increment JSON numbers"),
        Arithmetic("json.nummultby", JsonNumber.Multiply, "Multiply JSON numbers"),
        Arithmetic("json.numpowby", JsonNumber.Power, "Raise JSON numbers to a power"),
        ReadWrite("json.strappend", -3, Grows, Append, "Append to JSON strings"),
        ReadWrite("json.toggle", -2, Slow, Toggle, "Invert JSON booleans"));

    private static CommandSpec Arithmetic(string name, Func<JsonNumber, JsonNumber, JsonNumber> combine, string summary)
    {
        var eventName = Encoding.ASCII.GetBytes(name);
        return ReadWrite(name, 4, Slow, (context, arguments) =>
        {
            using var call = JsonCall.Begin(context, arguments);
            call.Parse(arguments[3]);
            CommandException.ThrowIf(call.Input.Kind != JsonKind.Number, "ERR bad input number");
            var edit = new Calculation(combine, JsonNumber.Parse(call.Input.Span));
            call.Find(arguments[1]);
            var isText = context.Reply.Protocol < 3;
            var growth = isText && !call.Path.IsLegacy ? edit.PrepareAsText(call) : call.Prepare(edit, isText);
            call.Apply(arguments[1], edit, growth, eventName);
        }, summary);
    }

    private static void Append(ShardContext context, ArgumentList arguments)
    {
        Token.CheckCount(arguments, 4, "json.strappend");
        using var call = JsonCall.Begin(context, arguments.Slice(0, arguments.Count - 1));
        call.Parse(arguments[^1]);
        if (call.Input.Kind != JsonKind.String)
            throw JsonInspectCommands.WrongKind(JsonKind.String, call.Input);
        call.Edit(arguments[1], new Suffix(call.Unquote(call.Input.Text).Length), "json.strappend"u8);
    }

    private static void Toggle(ShardContext context, ArgumentList arguments)
    {
        Token.CheckCount(arguments, 3, "json.toggle");
        using var call = JsonCall.Begin(context, arguments);
        call.Edit(arguments[1], default(Negation), "json.toggle"u8);
    }

    private readonly struct Calculation(Func<JsonNumber, JsonNumber, JsonNumber> combine, JsonNumber operand)
        : IJsonEdit
    {
        private static readonly JsonItem s_null = new("null"u8.ToArray());

        public JsonKind Kind => JsonKind.Number;

        public long Prepare(JsonCall call, JsonItem value)
        {
            var result = ResultOf(call, value);
            if (call.Reply.Protocol < 3)
                call.Reply.WriteBulk(result.Span);
            else
                JsonReadCommands.WriteNumber(call.Reply, result.Span);
            return Math.Max(0, result.Text.Length - value.Text.Length);
        }

        /// <summary>In RESP2, the results for a JSONPath are the text of a JSON array.</summary>
        public long PrepareAsText(JsonCall call)
        {
            var printer = new JsonPrinter(call, call.Reply);
            long growth = 0;
            printer.Open(JsonKind.Array);
            for (var i = 0; i < call.Matches.Count; i++)
            {
                var value = call.MoveTo(i);
                var result = value.Kind == Kind ? ResultOf(call, value) : s_null;
                growth += value.Kind == Kind ? Math.Max(0, result.Text.Length - value.Text.Length) : 0;
                printer.BeginChild([]);
                printer.Write(result);
            }
            printer.Close(JsonKind.Array);
            printer.EndBulk();
            return growth;
        }

        public bool Apply(JsonCall call, JsonItem value)
        {
            call.Cursor.Replace(ResultOf(call, value).Span);
            return true;
        }

        private JsonItem ResultOf(JsonCall call, JsonItem value) =>
            new(combine(JsonNumber.Parse(value.Span), operand).Write(call.Scratch()));
    }

    private readonly struct Suffix(int bytes) : IJsonEdit
    {
        public JsonKind Kind => JsonKind.String;

        public long Prepare(JsonCall call, JsonItem value)
        {
            call.Reply.WriteInteger(call.Unquote(value.Text).Length + bytes);
            return call.Input.Text.Length - 2;
        }

        public bool Apply(JsonCall call, JsonItem value)
        {
            call.Cursor.Splice(value.Text.Length - 1, 0, call.Input.Span[1..^1]);
            return true;
        }
    }

    private readonly struct Negation : IJsonEdit
    {
        public JsonKind Kind => JsonKind.Boolean;

        public long Prepare(JsonCall call, JsonItem value)
        {
            if (call.Path.IsLegacy)
                call.Reply.WriteBulk(OppositeOf(value));
            else
                call.Reply.WriteInteger(value.Span[0] == 't' ? 0 : 1);
            return 1;
        }

        public bool Apply(JsonCall call, JsonItem value)
        {
            call.Cursor.Replace(OppositeOf(value));
            return true;
        }

        private static ReadOnlySpan<byte> OppositeOf(JsonItem value) => value.Span[0] == 't' ? "false"u8 : "true"u8;
    }
}
