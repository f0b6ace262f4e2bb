using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.FanOuts;

/// <summary>Fills one page of SCAN from consecutive shards. The first round asks one shard, and each round that
/// exhausts its shards asks twice as many, so a sparse database takes few round trips and a dense one wastes little.
/// The position advances only across replies that are used, and the later ones of a round are dropped.</summary>
internal sealed class ScanFanOut(
    ConnectionSession session, ClientRequest parent, ScanOptions options, Action<RespWriter, int, long> writeCursor)
    : FanOut(session, parent)
{
    private const int RoundsMax = 16;
    private const int RoundShardsMax = 256;

    private readonly ImmutableArray<ShardRange> _shards = ShardFanOut.OwnShards(session, NodeWideCommands.SweepTime);
    private readonly List<Page> _round = [];
    private readonly List<Page> _used = [];
    private ClientRequest? _failed;
    private int _slot;
    private long _token;
    private int _keyCount;
    private int _roundCount;
    private int _unansweredCount;

    public void Start(int slot, long token)
    {
        (_slot, _token) = (slot, token);
        Ask(shardCount: 1);
        Continue();
    }

    protected override bool Keeps(ClientRequest part)
    {
        if (--_unansweredCount == 0 && _round.TrueForAll(Use) && ++_roundCount < RoundsMax)
            Ask(_token != 0 ? 1 : Math.Min(2 * _round.Count, RoundShardsMax));
        return true;
    }

    protected override ClientRequest? FindFailure() => _failed;

    protected override void Merge(RespWriter reply)
    {
        reply.WriteArrayHeader(2);
        writeCursor(reply, _shards is [.., var last] && _slot <= last.LastSlot ? _slot : ShardMap.SlotCount, _token);
        reply.WriteArrayHeader(_keyCount);
        foreach (var page in _used)
            reply.WriteRaw(page.Part.Reply.Written[page.KeysAt..]);
    }

    private void Ask(int shardCount)
    {
        var shards = _shards.SkipWhile(shard => shard.LastSlot < _slot).Take(shardCount).ToArray();
        var pages = Array.ConvertAll(shards, shard => new Page(AddPart(Parent.Spec, default), shard));
        _round.Clear();
        _round.AddRange(pages);
        _unansweredCount = pages.Length;
        foreach (var page in pages)
        {
            var command = new RespArguments();
            command.Add("shardstore.scan"u8);
            command.Add(page.Asked.FirstSlot == _slot ? _token : 0);
            command.AddAll(Parent.Arguments.List.Slice(2));
            command.Add("COUNT"u8);
            command.Add(options.Count - _keyCount);
            new ShardFanOut(Session, page.Part, command, page.Read) { Slot = Math.Max(_slot, page.Asked.FirstSlot) }
                .Start(page.Asked);
        }
    }

    /// <summary>Adds a shard's reply to the page, and returns whether the page may go on after it.</summary>
    private bool Use(Page page)
    {
        if (page.Part.IsError)
        {
            // The next call meets an unavailable shard again, whereas an exception must be reported now.
            _failed = _used.Count == 0 || page.Part.Failure is not null ? page.Part : null;
            return false;
        }
        // The shard was asked before the earlier ones of its round had taken a part of the count.
        if (page != _round[0] && _keyCount + page.KeyCount > options.Count)
            return false;
        _used.Add(page);
        _keyCount += page.KeyCount;
        (_slot, _token) = (page.Token != 0 ? page.Shard.FirstSlot : page.Shard.LastSlot + 1, page.Token);
        // As in Redis, COUNT also limits how many keys a filter examines.
        var staysInShard = page == _round[^1] && options is { PatternIndex: 0, TypeIndex: 0 };
        return _keyCount < options.Count && page.Shard == page.Asked && (page.Token == 0 || staysInShard);
    }

    private sealed class Page(ClientRequest part, ShardRange asked)
    {
        public ClientRequest Part => part;
        public ShardRange Asked { get; } = asked;

        /// <summary>The shard that has answered, which is another one after a split or merge.</summary>
        public ShardRange Shard { get; private set; } = asked;

        public long Token { get; private set; }
        public int KeyCount { get; private set; }
        public int KeysAt { get; private set; }

        /// <summary>A shard that is led elsewhere by now gives no reply, and is left to its new leader.</summary>
        public void Read(ShardFanOut shards, RespWriter reply)
        {
            if (shards.Parts is not [var answered])
                return;
            var at = 0;
            (Shard, Token) = (shards.RangeOf(answered), ReadNumber(answered.Reply.Written, ref at));
            (KeyCount, KeysAt) = ((int)ReadNumber(answered.Reply.Written, ref at), at);
            reply.MoveFrom(answered.Reply);
        }
    }
}
