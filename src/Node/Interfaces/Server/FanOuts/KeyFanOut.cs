using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.FanOuts;

/// <summary>Runs a command with several independent keys as one part for each shard, and merges the replies. A part
/// whose shard is split meanwhile is divided again. This is not atomic, so it serves only split-transactions.
/// </summary>
internal sealed class KeyFanOut(ConnectionSession session, ClientRequest parent) : FanOut(session, parent)
{
    private readonly int _step = parent.Spec.Keys[0].Step;

    // The part that has each key, by the key's index among the arguments.
    private readonly Part?[] _partOf = new Part?[parent.Arguments.Count];

    /// <summary>Invalid arguments are left to the ordinary path, which reports them.</summary>
    public static bool Covers(ConnectionSession session, CommandSpec spec, ArgumentList arguments)
    {
        if (spec.HasSingleKey || spec.Name is not ("mget" or "mset" or "del" or "unlink" or "exists" or "touch")
            || !session.SplitsTransactions)
            return false;
        var (keys, rest) = Math.DivRem(arguments.Count - 1, spec.Keys[0].Step);
        foreach (var (index, _) in spec.KeysOf(arguments))
        {
            if (arguments.LengthOf(index) > ShardTarget.KeyBytesMax)
                return false;
        }
        return keys > 1 && rest == 0 && !session.Map.Shards.IsEmpty;
    }

    public void Start()
    {
        Session.Tracking?.Track(Parent);
        Divide(replaced: null);
        Continue();
    }

    protected override bool Keeps(ClientRequest part)
    {
        if (part.Outcome == RequestOutcome.CrossShard)
        {
            Divide(part);
            return false;
        }
        Parent.KeysFound += part.KeysFound;
        Parent.KeysMissed += part.KeysMissed;
        AnswerCounts.AddServed(Session.Server, part, Parent.Connection.ReceivedMicros);
        Parent.Forwarding.WasForwarded = part.Forwarding.WasForwarded = true;
        return true;
    }

    protected override void Merge(RespWriter reply)
    {
        if (Parent.Spec.Name == "mset")
            reply.WriteOk();
        else if (Parent.Spec.Name != "mget")
            reply.WriteInteger(Sum());
        else
            WriteValues(reply);
    }

    private void Divide(ClientRequest? replaced)
    {
        var (map, parts) = (Session.Server.Cluster.Map, new Dictionary<int, Part>());
        for (var i = 1; i < _partOf.Length; i += _step)
        {
            if (_partOf[i]?.Request != replaced)
                continue;
            var slot = HashSlot.Of(Parent.Arguments[i]);
            var shard = map.ShardOfSlot(slot)!.Id;
            if (!parts.TryGetValue(shard, out var part))
            {
                parts[shard] = part = new Part(AddPart(Parent.Spec, Parent.Arguments.List.Slice(0, 1)));
                (part.Request.ShardId, part.Request.Slot) = (shard, slot);
            }
            (_partOf[i] = part).Request.Arguments.AddAll(Parent.Arguments.List.Slice(i, _step));
        }
        foreach (var part in parts.Values)
            Session.Submit(part.Request);
    }

    private void WriteValues(RespWriter reply)
    {
        reply.WriteArrayHeader(_partOf.Length - 1);
        foreach (var part in _partOf.AsSpan(1))
            reply.WriteRaw(part!.NextValue());
    }

    private sealed class Part(ClientRequest request)
    {
        private int _at;

        public ClientRequest Request => request;

        public ReadOnlySpan<byte> NextValue()
        {
            var reply = request.Reply.Written;
            if (_at == 0)
                ReadNumber(reply, ref _at);
            var start = _at;
            if (reply[_at] == '_')
                _at += "_\r\n".Length;
            else if (ReadNumber(reply, ref _at) is >= 0 and var length)
                _at += (int)length + "\r\n".Length;
            return reply[start.._at];
        }
    }
}
