using System.Buffers.Text;
using System.IO.Hashing;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Shards.Requests;

/// <summary>Finds the keys whose state a client can learn from a request that has run.</summary>
internal static class RevealedKeys
{
    public static ulong HashOf(ReadOnlySpan<byte> key) => XxHash3.HashToUInt64(key);

    /// <summary>Visits the hashes of the keys. Returns false if the request can reveal any key.</summary>
    public static bool TryVisit<TState>(ClientRequest request, TState state, Action<TState, ulong> visit)
    {
        var spec = request.Spec;
        var arguments = request.Arguments.List;
        if (spec.Name == "shardstore.scan")
            return TryVisitPage(request.Reply.Written, state, visit);
        if (spec is TransactionStep step)
        {
            if (step.Kind != StepKind.Fetch)
                return true;
            if (Claim.Of(arguments).HasAllKeys)
                return false;
        }
        if (ReadsUnnamedKeys(spec, arguments))
            return false;
        if (request.Script is IScriptTrace script)
        {
            // The reply of a repeated request may be that of a run on another node.
            if (script.KeyHashes is not { } hashes || request.Forwarding.MayHaveRun)
                return false;
            foreach (var hash in hashes)
                visit(state, hash);
        }
        var watched = spec.Name == ExecCommand.Name ? ExecCommand.Watched(arguments) : default;
        for (var i = 0; i < watched.Count; i += 2)
            visit(state, HashOf(watched[i]));
        ShardCommands.VisitKeys(spec, arguments, (State: state, Visit: visit),
            static (outer, _, key) => outer.Visit(outer.State, HashOf(key)));
        return true;
    }

    public static bool ReadsUnnamedKeys(CommandSpec spec, ArgumentList arguments) => spec.Name == ExecCommand.Name
        ? ExecCommand.Any(arguments, static command => ReadsUnnamedKeys(ShardCommands.Table.Resolve(command)!, command))
        : spec is { Scope: CommandScope.Node, IsWrite: false } or { Name: "shardstore.slotkeys" }
            || SortCommand.HasPatterns(spec, arguments);

    /// <summary>Only the last page of a shard shows that a key is missing, so the others rarely have to wait.</summary>
    private static bool TryVisitPage<TState>(ReadOnlySpan<byte> page, TState state, Action<TState, ulong> visit)
    {
        if (page is not [(byte)':', ..] || TakeNumber(ref page) == 0)
            return false;
        for (var left = TakeNumber(ref page); left > 0; left--)
        {
            var length = (int)TakeNumber(ref page);
            visit(state, HashOf(page[..length]));
            page = page[(length + 2)..];
        }
        return true;
    }

    private static long TakeNumber(ref ReadOnlySpan<byte> reply)
    {
        _ = Utf8Parser.TryParse(reply[1..], out long number, out var digits);
        reply = reply[(digits + 3)..];
        return number;
    }
}

/// <summary>What the scripts of a request have done, which its arguments do not show.</summary>
internal interface IScriptTrace
{
    /// <summary>The keys that they have used, or null if they have listed keys or used too many.</summary>
    List<ulong>? KeyHashes { get; }

    bool HasPublished { get; }
}
