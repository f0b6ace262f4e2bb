using ShardStore.Engine;
using ShardStore.Node.Requests;
using ShardStore.Node.Routing;
using ShardStore.Node.Server.Commands;
using ShardStore.Resp;

namespace ShardStore.Node.Server.Standalone;

/// <summary>Runs a command with several independent keys as one part for each shard, and merges the replies. A part
/// whose shard is split meanwhile is divided again. Owned by the connection's loop.</summary>
internal sealed class ScatteredCommand(ConnectionSession session, ClientRequest parent) : IRequestOwner
{
    public const string CrossShard = "CROSSSLOT Keys in request belong to different shards, so they cannot be used "
        + "atomically; give them the same hash tag, as in {user1}:a and {user1}:b, or use a cluster of one shard";

    private readonly int _step = parent.Spec.Keys[0].Step;

    // The part that has each key, by the key's index among the arguments.
    private readonly Part?[] _partOf = new Part?[parent.Arguments.Count];
    private ClientRequest? _failed;
    private long _sum;
    private int _open;

    public bool IsGone => parent.IsAbandoned;

    public ReplyBudget? ReplyBudget => parent.Reply.Budget;

    /// <summary>Invalid arguments are left to the ordinary path, which reports them.</summary>
    public static bool Covers(ShardMap map, CommandSpec spec, ArgumentList arguments)
    {
        if (spec.HasSingleKey || spec.Name is not ("mget" or "mset" or "del" or "unlink" or "exists" or "touch"))
            return false;
        var (keys, rest) = Math.DivRem(arguments.Count - 1, spec.Keys[0].Step);
        foreach (var (index, _) in spec.KeysOf(arguments))
        {
            if (arguments.LengthOf(index) > ShardTarget.KeyBytesMax)
                return false;
        }
        return keys > 1 && rest == 0 && !map.Shards.IsEmpty;
    }

    public void Start()
    {
        session.Tracking?.Track(parent);
        Divide(replaced: null);
    }

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        var reply = request.Reply.Written;
        var at = 0;
        if (reply.StartsWith("-CROSSSLOT "u8))
            Divide(request);
        else if (reply[0] == '-')
            _failed ??= request;
        else if (reply[0] == ':')
            _sum += Gather.ReadNumber(reply, ref at);
        parent.KeysFound += request.KeysFound;
        parent.KeysMissed += request.KeysMissed;
        if (!request.WasForwarded)
            AnswerCounts.AddServed(session.Server, request, parent.ReceivedMicros);
        Leave();
    }

    private void Divide(ClientRequest? replaced)
    {
        var (map, parts) = (session.Server.Cluster.Map, new Dictionary<int, Part>());
        for (var i = 1; i < _partOf.Length; i += _step)
        {
            if (_partOf[i]?.Request != replaced)
                continue;
            var slot = HashSlot.Of(parent.Arguments[i]);
            var shard = map.ShardOfSlot(slot)!.Id;
            if (!parts.TryGetValue(shard, out var part))
                parts[shard] = part = NewPart(shard, slot);
            (_partOf[i] = part).Request.Arguments.AddAll(parent.Arguments.List.Slice(i, _step));
        }
        _open += parts.Count + 1;
        foreach (var part in parts.Values)
            session.Submit(part.Request);
        Leave();
    }

    private Part NewPart(int shard, int slot)
    {
        var request = new ClientRequest(this);
        request.Prepare(parent.Reply.Protocol);
        request.Arguments.Add(parent.Arguments[0]);
        (request.Spec, request.IsWrite) = (parent.Spec, parent.Spec.IsWrite);
        (request.ShardId, request.Slot) = (shard, slot);
        (request.WatchesKeys, request.SubmittedMicros) = (parent.WatchesKeys, parent.SubmittedMicros);
        return new Part(request);
    }

    private void Leave()
    {
        if (--_open > 0)
            return;
        if (_failed is not null)
            parent.Reply.WriteRaw(_failed.Reply.Written);
        else if (parent.Spec.Name == "mget")
            WriteValues();
        else if (parent.Spec.Name == "mset")
            parent.Reply.WriteOk();
        else
            parent.Reply.WriteInteger(_sum);
        foreach (var part in _partOf)
            part?.Request.Reply.Clear();
        parent.WasForwarded = true;
        parent.Complete();
    }

    private void WriteValues()
    {
        parent.Reply.WriteArrayHeader(_partOf.Length - 1);
        foreach (var part in _partOf.AsSpan(1))
            parent.Reply.WriteRaw(part!.NextValue());
    }

    private sealed class Part(ClientRequest request)
    {
        private int _at;

        public ClientRequest Request => request;

        public ReadOnlySpan<byte> NextValue()
        {
            var reply = request.Reply.Written;
            if (_at == 0)
                Gather.ReadNumber(reply, ref _at);
            var start = _at;
            if (reply[_at] == '_')
                _at += "_\r\n".Length;
            else if (Gather.ReadNumber(reply, ref _at) is >= 0 and var length)
                _at += (int)length + "\r\n".Length;
            return reply[start.._at];
        }
    }
}
