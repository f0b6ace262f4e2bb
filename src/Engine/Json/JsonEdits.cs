namespace ShardStore.Engine;

/// <summary>A change to every matching value of one kind.</summary>
internal interface IJsonEdit
{
    JsonKind Kind { get; }

    /// <summary>Checks the change to one value and writes its reply. Returns the most that the text will grow.
    /// </summary>
    long Prepare(JsonCall call, JsonItem value);

    /// <summary>Changes the value at the cursor, and returns whether that counts as a write. It must not fail.
    /// </summary>
    bool Apply(JsonCall call, JsonItem value);
}

/// <summary>Runs an edit in two passes, so that it changes either all matches or none.</summary>
internal static class JsonEdits
{
    /// <summary>The reply is an array for a JSONPath, and that of the last suitable match for a legacy path.</summary>
    public static void Edit<T>(this JsonCall call, ReadOnlySpan<byte> key, T edit, ReadOnlySpan<byte> eventName)
        where T : IJsonEdit
    {
        call.Find(key);
        call.Apply(key, edit, call.Prepare(edit, call.Path.IsLegacy), eventName);
    }

    public static long Prepare<T>(this JsonCall call, T edit, bool isLegacy) where T : IJsonEdit
    {
        var (start, growth, isFound) = (call.Reply.Length, 0L, false);
        if (!isLegacy)
            call.Reply.WriteArrayHeader(call.Matches.Count);
        for (var i = 0; i < call.Matches.Count; i++)
        {
            if (call.MoveTo(i) is var value && value.Kind == edit.Kind)
            {
                if (isLegacy)
                    call.Reply.Truncate(start);
                (growth, isFound) = (growth + edit.Prepare(call, value), true);
            }
            else if (!isLegacy)
            {
                call.Reply.WriteNull();
            }
        }
        return isFound || !isLegacy ? growth : throw call.Path.Missing(edit.Kind switch
        {
            JsonKind.Array => " or not an array",
            JsonKind.String => " or not a string",
            JsonKind.Boolean => " or not a bool",
            _ => " or does not contains a number",
        });
    }

    public static void Apply<T>(
        this JsonCall call, ReadOnlySpan<byte> key, T edit, long growthBytes, ReadOnlySpan<byte> eventName)
        where T : IJsonEdit
    {
        call.BeginChange(growthBytes);
        call.Matches.OrderForChange(keepsNested: true);
        var isChanged = false;
        for (var i = 0; i < call.Matches.Count; i++)
            isChanged |= call.MoveTo(i) is var value && value.Kind == edit.Kind && edit.Apply(call, value);
        if (isChanged)
            call.Save(key, eventName);
    }
}
