using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>The commands that set and delete JSON values of any kind.</summary>
internal static class JsonWriteCommands
{
    public static CommandSpec[] All => Features.Json.Gate(
        Write("json.set", -4, Grows, Set, "Set a JSON document or values in it"),
        Write("json.mset", -4, Grows, SetMany, "Set values in several JSON documents of one shard")
            .On(KeySpec.KeysFrom(1, KeyPermissions.Write, step: 3)),
        Write("json.merge", 4, Grows, Merge, "Apply a JSON merge patch"),
        Write("json.del", -2, Slow, Delete, "Delete JSON values").AtMost(3),
        Write("json.forget", -2, Slow, Delete, "Delete JSON values").AtMost(3),
        Write("json.clear", -2, Slow, Clear, "Empty JSON containers and set numbers to zero").AtMost(3));

    private static void Set(ShardContext context, ArgumentList arguments)
    {
        var (onlyNew, onlyExisting) = (false, false);
        for (var i = 4; i < arguments.Count; i++)
        {
            (onlyNew, onlyExisting) = (Token.Is(arguments[i], "NX"u8), Token.Is(arguments[i], "XX"u8));
            CommandException.ThrowIf(i > 4 || !(onlyNew || onlyExisting));
        }
        var assignment = new JsonAssignment { OnlyNew = onlyNew, OnlyExisting = onlyExisting };
        Acknowledge(context, assignment.Run(context, arguments.Slice(1), "json.set"u8));
    }

    private static void SetMany(ShardContext context, ArgumentList arguments)
    {
        if (arguments.Count % 3 != 1)
            throw new CommandException(RespErrorText.WrongArity("json.mset"));
        for (var i = 1; i < arguments.Count; i += 3)
            new JsonAssignment { IsCheck = true }.Run(context, arguments.Slice(i), []);
        // A change can make a later one to the same document fail.
        if (Features.AtomicJsonSets.IsEnabledAt(context.Level) && RepeatsKey(arguments))
            context.Rehearse(arguments, static (trial, all) => SetEach(trial, all));
        Acknowledge(context, SetEach(context, arguments));
    }

    private static bool SetEach(ShardContext context, ArgumentList arguments)
    {
        var isComplete = true;
        for (var i = 1; i < arguments.Count; i += 3)
            isComplete &= default(JsonAssignment).Run(context, arguments.Slice(i), "json.mset"u8);
        return isComplete;
    }

    private static bool RepeatsKey(ArgumentList arguments)
    {
        var keys = new HashSet<byte[]>(new KeyComparer());
        for (var i = 1; i < arguments.Count; i += 3)
        {
            if (!keys.Add(arguments[i].ToArray()))
                return true;
        }
        return false;
    }

    private static void Merge(ShardContext context, ArgumentList arguments) =>
        Acknowledge(context, new JsonAssignment { IsMerge = true }.Run(context, arguments.Slice(1), "json.merge"u8));

    private static void Acknowledge(ShardContext context, bool isSet)
    {
        if (isSet)
            context.Reply.WriteOk();
        else
            context.Reply.WriteNull();
    }

    private static void Delete(ShardContext context, ArgumentList arguments)
    {
        using var call = JsonCall.Begin(context, arguments);
        if (!call.TryFind(arguments[1]) || call.Matches.Count == 0)
        {
            context.Reply.WriteInteger(0);
            return;
        }
        call.BeginChange(0);
        call.Matches.OrderForChange(keepsNested: false);
        context.Reply.WriteInteger(call.Matches.Count);
        if (call.Path.IsRoot)
        {
            context.Keys.DeleteLastRead(arguments[1]);
            context.Notify(KeyEventKinds.Module, "json.del"u8, arguments[1]);
            return;
        }
        for (var i = 0; i < call.Matches.Count; i++)
        {
            call.Cursor.MoveTo(call.Matches[i][..^1]);
            call.Cursor.Remove(call.Matches[i][^1], 1);
        }
        call.Save(arguments[1], "json.del"u8);
    }

    private static void Clear(ShardContext context, ArgumentList arguments)
    {
        using var call = JsonCall.Begin(context, arguments);
        call.Find(arguments[1]);
        call.BeginChange(0);
        call.Matches.OrderForChange(keepsNested: false);
        var cleared = 0;
        for (var i = 0; i < call.Matches.Count; i++)
        {
            var value = call.MoveTo(i);
            if (value.Kind == JsonKind.Number ? JsonNumber.Parse(value.Span).Real == 0 : call.Tree.CountOf(value) == 0)
                continue;
            call.Cursor.Replace(value.Kind switch { JsonKind.Array => "[]"u8, JsonKind.Object => "{}"u8, _ => "0"u8 });
            cleared++;
        }
        if (cleared > 0)
            call.Save(arguments[1], "json.clear"u8);
        context.Reply.WriteInteger(cleared);
    }
}
