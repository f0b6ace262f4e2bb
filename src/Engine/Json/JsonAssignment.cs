using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Sets or merges a value at a path. It replaces the existing matches, or else adds one member.</summary>
internal readonly record struct JsonAssignment(bool OnlyNew, bool OnlyExisting, bool IsMerge, bool IsCheck)
{
    /// <summary>The arguments begin with the key, the path and the value. Returns whether anything was set.</summary>
    public bool Run(ShardContext context, ArgumentList arguments, ReadOnlySpan<byte> eventName)
    {
        context.CloseCollections();
        using var call = JsonCall.Begin(context, arguments, pathAt: 1);
        call.Parse(arguments[2]);
        var key = arguments[0];
        var exists = call.Exists(key);
        if (!exists && OnlyExisting)
            return false;
        if (call.Path.IsRoot && !(IsMerge && exists))
            return !(exists && OnlyNew) && (IsCheck || SetDocument(call, key, exists, eventName));
        CommandException.ThrowIf(!exists, "ERR new objects must be created at the root");
        call.Open(context.OpenLastRead(key));
        call.Evaluate();
        var isSet = call.Matches.Count > 0 ? !OnlyNew && Replace(call) : !OnlyExisting && Add(call);
        if (isSet && !IsCheck)
            call.Save(key, eventName);
        return isSet;
    }

    /// <summary>The pages of the previous document are freed in the background. The key keeps its TTL.</summary>
    private static bool SetDocument(JsonCall call, ReadOnlySpan<byte> key, bool exists, ReadOnlySpan<byte> eventName)
    {
        var document = call.Context.Create(key, KeyType.Json);
        if (exists)
            document.Succeed(call.Context.Keys.Record);
        call.Fill(document);
        document.Save(key, eventName);
        return true;
    }

    private bool Replace(JsonCall call)
    {
        call.Matches.OrderForChange(keepsNested: false);
        long growth = 0;
        for (var i = call.Matches.Count - 1; i >= 0; i--)
        {
            call.CheckDepth(call.Matches[i].Length);
            growth += call.Input.Text.Length - (IsMerge ? 0 : call.Tree.SizeOf(call.MoveTo(i)));
        }
        call.BeginChange(growth);
        for (var i = 0; i < call.Matches.Count && !IsCheck; i++)
        {
            call.MoveTo(i);
            if (!IsMerge)
                call.Cursor.Replace(call.Input.Span);
            else if (call.Input.Kind == JsonKind.Null && !call.Path.IsRoot)
                call.Cursor.Remove(call.Cursor.Leave(), 1);
            else
                JsonMergePatch.Apply(call, call.Input);
        }
        return true;
    }

    private bool Add(JsonCall call)
    {
        var last = call.Path.RemoveLast();
        CommandException.ThrowIf(last.Kind == PathKind.Index, "ERR array index out of range");
        call.Evaluate();
        if (call.Matches.Count == 0 || call.MoveTo(0) is not { Kind: JsonKind.Object } parent)
            return false;
        var member = call.Input with { Name = last.Text };
        call.CheckDepth(parent.Depth + 1);
        call.BeginChange(member.LabelBytes + member.Text.Length + 1);
        if (!IsCheck)
            JsonMergePatch.AddMember(call, member, dropsNulls: IsMerge);
        return true;
    }
}
