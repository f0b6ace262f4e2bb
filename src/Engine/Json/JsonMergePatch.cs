namespace ShardStore.Engine;

/// <summary>Applies a merge patch (RFC 7396) to the value at the cursor.</summary>
internal static class JsonMergePatch
{
    public static void Apply(JsonCall call, JsonItem patch)
    {
        var cursor = call.Cursor;
        if (patch.Kind != JsonKind.Object || cursor.Value.Kind != JsonKind.Object)
        {
            var text = call.Scratch();
            Write(call, patch with { Name = default }, text, dropsNulls: true);
            cursor.Replace(text.From(0).Span);
            return;
        }
        foreach (var member in call.Tree.Children(patch))
        {
            if (!call.Tree.TryMember(cursor.Value, member.Name.Span, out var old))
            {
                AddMember(call, member, dropsNulls: true);
            }
            else if (member.Kind == JsonKind.Null)
            {
                cursor.Remove(old.Index, 1);
            }
            else
            {
                cursor.Enter(old.Index);
                Apply(call, member);
                cursor.Leave();
            }
        }
    }

    /// <summary>The object at the cursor must not have a member of that name.</summary>
    public static void AddMember(JsonCall call, JsonItem member, bool dropsNulls)
    {
        if (dropsNulls && member.Kind == JsonKind.Null)
            return;
        var text = call.Scratch();
        Write(call, member, text, dropsNulls);
        call.Cursor.Insert(call.Tree.CountOf(call.Cursor.Value), text.From(0).Span);
    }

    private static void Write(JsonCall call, JsonItem value, TextBuffer into, bool dropsNulls)
    {
        into.Add(value.Name.Span);
        into.Add(value.Name.IsEmpty ? [] : ":"u8);
        if (!dropsNulls || value.Kind != JsonKind.Object)
        {
            into.Add(value.Span);
            return;
        }
        into.Add('{');
        var start = into.Length;
        foreach (var member in call.Tree.Children(value))
        {
            if (member.Kind == JsonKind.Null)
                continue;
            into.Add(into.Length > start ? ","u8 : []);
            Write(call, member, into, dropsNulls);
        }
        into.Add('}');
    }
}
