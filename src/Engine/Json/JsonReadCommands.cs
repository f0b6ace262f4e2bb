using System.Text;
using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>The commands that return the values of JSON documents.</summary>
internal static class JsonReadCommands
{
    private const int PathsMax = 16_384;

    public static CommandSpec[] All => Features.Json.Gate(
        Read("json.get", -2, Slow, Get, "Get values of a JSON document"),
        Read("json.mget", -3, Slow, GetMany, "Get the values at one path from several JSON documents")
            .On(new KeySpec(1, KeyPermissions.Read) { Last = -2 }),
        Read("json.resp", -2, Slow, GetAsResp, "Get JSON values as nested arrays").AtMost(3));

    /// <summary>Writes an integer reply if the number fits into one, and otherwise a double.</summary>
    public static void WriteNumber(RespWriter reply, ReadOnlySpan<byte> text)
    {
        if (Token.TryInteger(text, out var integer))
            reply.WriteInteger(integer);
        else
            reply.WriteDouble(text.EndsWith(".0"u8) ? text[..^2] : text);
    }

    private static void Get(ReadContext context, ArgumentList arguments)
    {
        var exists = context.Keys.TryRead(arguments[1]);
        CommandException.ThrowIf(exists && context.Keys.Record.Type != KeyType.Json, JsonCall.WrongType);
        if (!exists)
            context.Reply.WriteNull();
        else if (context.OpenLastRead(arguments[1]) is var document && !TryGetWhole(context, arguments, document))
            GetMatches(context, arguments, document);
    }

    /// <summary>Most calls ask for all of a small document, whose stored text is already the reply.</summary>
    private static bool TryGetWhole(ReadContext context, ArgumentList arguments, Collection document)
    {
        if (document.IsPaged || arguments.Count > 3
            || (arguments.Count == 3 && arguments[2] is not [(byte)'$' or (byte)'.']))
            return false;
        var text = new JsonStore(document).Root;
        if (JsonStore.IsReference(text))
            return false;
        var isList = arguments.Count == 3 && arguments[2][0] == '$';
        context.Reply.WriteBulkHeader(text.Length + (isList ? "[]".Length : 0));
        context.Reply.WriteRaw(isList ? "["u8 : []);
        context.Reply.WriteRaw(text);
        context.Reply.WriteRaw(isList ? "]\r\n"u8 : "\r\n"u8);
        return true;
    }

    private static void GetMatches(ReadContext context, ArgumentList arguments, Collection document)
    {
        using var call = JsonCall.Begin(context);
        var printer = new JsonPrinter(call, context.Reply);
        var (paths, isLegacy) = (0, true);
        var path = "."u8;
        for (var i = 2; SkipOptions(arguments, ref i, ref printer); i++, paths++)
            isLegacy &= JsonPath.IsLegacyText(path = arguments[i]);
        if (paths > PathsMax)
            throw JsonLimits.Exceeded($"JSON.GET accepts {PathsMax} paths");
        call.Path.Parse(paths > 1 ? "."u8 : path);
        call.Open(document);
        call.Evaluate();
        if (paths > 1)
            WriteByPath(call, arguments, ref printer, isLegacy);
        else
            printer.WriteMatches(isLegacy);
        printer.EndBulk();
    }

    /// <summary>Applies the options up to the next path, and returns whether there is one.</summary>
    private static bool SkipOptions(ArgumentList arguments, scoped ref int at, ref JsonPrinter printer)
    {
        for (; at < arguments.Count; at++)
        {
            if (Token.Is(arguments[at], "INDENT"u8))
                printer.Indent = ValueAt(arguments, ++at);
            else if (Token.Is(arguments[at], "NEWLINE"u8))
                printer.NewLine = ValueAt(arguments, ++at);
            else if (Token.Is(arguments[at], "SPACE"u8))
                printer.Space = ValueAt(arguments, ++at);
            else if (Token.Is(arguments[at], "FORMAT"u8) && at + 1 < arguments.Count)
                CommandException.ThrowIf(!Token.Is(arguments[++at], "STRING"u8), "ERR only FORMAT STRING is supported");
            else if (!Token.Is(arguments[at], "NOESCAPE"u8))
                return true;
        }
        return false;

        static ReadOnlySpan<byte> ValueAt(ArgumentList arguments, int at) =>
            at < arguments.Count ? arguments[at] : throw new CommandException(RespErrorText.WrongArity("json.get"));
    }

    private static void WriteByPath(JsonCall call, ArgumentList arguments, ref JsonPrinter printer, bool isLegacy)
    {
        HashSet<string> seen = [];
        var ignored = printer;
        call.Context.HoldBuffer(sizeof(char) * (long)arguments.Bytes.Length);
        printer.Open(JsonKind.Object);
        for (var i = 2; SkipOptions(arguments, ref i, ref ignored); i++)
        {
            call.Context.Keys.Budget.Charge(WorkBudget.Element * (long)arguments.LengthOf(i));
            call.Path.Parse(arguments[i]);
            if (!seen.Add(Encoding.Latin1.GetString(arguments[i])))
                continue;
            call.Evaluate();
            printer.BeginChild(JsonText.Quote(arguments[i], call.Scratch()).Span);
            printer.WriteMatches(isLegacy);
        }
        printer.Close(JsonKind.Object);
    }

    private static void GetMany(ReadContext context, ArgumentList arguments)
    {
        using var call = JsonCall.Begin(context, arguments, arguments.Count - 1);
        context.Reply.WriteArrayHeader(arguments.Count - 2);
        for (var i = 1; i < arguments.Count - 1; i++)
        {
            context.CloseCollections();
            var exists = context.Keys.TryRead(arguments[i]) && context.Keys.Record.Type == KeyType.Json;
            if (exists)
            {
                call.Open(context.OpenLastRead(arguments[i]));
                call.Evaluate();
            }
            if (!exists || (call.Path.IsLegacy && call.Matches.Count == 0))
            {
                context.Reply.WriteNull();
                continue;
            }
            var printer = new JsonPrinter(call, context.Reply);
            printer.WriteMatches(call.Path.IsLegacy);
            printer.EndBulk();
        }
    }

    private static void GetAsResp(ReadContext context, ArgumentList arguments)
    {
        using var call = JsonCall.Begin(context, arguments);
        if (call.TryFind(arguments[1]))
            JsonInspectCommands.ReplyForEach(call, null, WriteAsResp);
        else
            context.Reply.WriteNull();
    }

    private static void WriteAsResp(JsonCall call, JsonItem value)
    {
        call.Context.CountElement(0);
        if (value.Kind == JsonKind.Null)
            call.Reply.WriteNull();
        else if (value.Kind == JsonKind.Boolean)
            call.Reply.WriteSimple(value.Span[0] == 't' ? "true" : "false");
        else if (value.Kind == JsonKind.Number)
            WriteNumber(call.Reply, value.Span);
        else if (value.Kind == JsonKind.String)
            call.Context.WriteElement(call.Unquote(value.Text));
        else
            WriteChildren(call, value, isObject: value.Kind == JsonKind.Object);
    }

    private static void WriteChildren(JsonCall call, JsonItem parent, bool isObject)
    {
        call.Reply.WriteArrayHeader(1 + (call.Tree.CountOf(parent) * (isObject ? 2 : 1)));
        call.Reply.WriteSimple(isObject ? "{" : "[");
        foreach (var child in call.Tree.Children(parent))
        {
            if (isObject)
                call.Context.WriteElement(call.Unquote(child.Name));
            WriteAsResp(call, child);
        }
    }
}
