using System.Buffers;
using System.Collections.Concurrent;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Gathers the unconfirmed reads of a loop's turn into a <see cref="ReadRound"/>, and sends its question. A
/// round that fails is not repeated: its reads go to their shards' leaders, which also deal with elections. See
/// <see cref="ReadQuorums"/>. Owned by the loop.</summary>
internal sealed class ReadConfirmer
{
    /// <summary>A round that is this much later than a round trip asks all voters.</summary>
    private const long LateMicros = 10_000;

    /// <summary>A round that is this much later than two round trips fails.</summary>
    private const long PatienceMicros = 200_000;

    /// <summary>The next round waits for one that asks only nodes this near, and so gathers more reads.</summary>
    private const long NearMicros = 500;

    /// <summary>A round costs as much CPU as several reads, so a loop that is busy with clients first takes in their
    /// requests, for at most this long. An idle loop never waits.</summary>
    private const long GatherMicrosMax = 200;

    private readonly IRequestLoop _loop;
    private readonly ReadBoard _replicas;
    private readonly PeerMessenger _messenger;
    private readonly ReadWitnesses _witnesses;
    private readonly ConcurrentQueue<(int Node, byte[] Bytes, int Length)> _answers = new();
    private readonly List<ReadRound> _sent = [];
    private readonly Stack<ReadRound> _spare = new();
    private readonly FrameBuffer _question = new();
    private readonly Action _run;
    private ReadClaim?[] _claims = [];
    private ReadRound? _open;
    private ReadRound? _blocking;
    private long _lastId;
    private long? _gatherSinceMicros;
    private bool _expectsReads;
    private int _isPosted;

    public ReadConfirmer(IRequestLoop loop, ReadBoard replicas, PeerMessenger messenger)
    {
        (_loop, _replicas, _messenger, _run) = (loop, replicas, messenger, Run);
        _witnesses = new ReadWitnesses(messenger);
        // An answer for an earlier process of this node must not match a round.
        _lastId = (long)(loop.NextSeed() >> 16);
        loop.Ticked += Tick;
    }

    /// <summary>A round is ready to be sent.</summary>
    public bool HasWork => _open is not null && _blocking is null;

    public void Add(ClientRequest read, IReadWaiter waiter)
    {
        var claim = ClaimOf(read.ShardId, read.Forwarding.Unconfirmed!, read.Forwarding.AppliedIndex);
        _open!.Add(read, claim, waiter);
        _expectsReads |= _open.WaiterCount > 1;
    }

    /// <summary>Confirms a leader that has just read its store on this loop. The claim has the outcome while the waiter
    /// is called, and is reused afterward.</summary>
    public ReadClaim Add(int shardId, ReplicaView leader, IReadWaiter waiter)
    {
        var claim = ClaimOf(shardId, leader, appliedIndex: 0);
        _open!.Add(read: null, claim, waiter);
        return claim;
    }

    /// <summary>Called at the end of each turn of the loop.</summary>
    public void Turn()
    {
        (var expectsReads, _expectsReads) = (_expectsReads, false);
        if (!HasWork)
            return;
        var (round, nowMicros) = (_open!, _loop.NowMicros);
        if (expectsReads && nowMicros - (_gatherSinceMicros ??= nowMicros) < GatherMicrosMax)
            return;
        (_open, _gatherSinceMicros, round.SentMicros) = (null, null, nowMicros);
        _sent.Add(round);
        Ask(round, nowMicros);
        if (round.Awaited.Count > 0 && round.ExpectedMicros <= NearMicros
            && !_witnesses.IsAnyLate(round.Awaited, nowMicros))
            _blocking = round;
        EndDecided(nowMicros);
    }

    /// <summary>Any thread.</summary>
    public void PostAnswer(int node, ReadOnlySpan<byte> message)
    {
        var copy = ArrayPool<byte>.Shared.Rent(message.Length);
        message.CopyTo(copy);
        _answers.Enqueue((node, copy, message.Length));
        RunSoon();
    }

    private ReadClaim ClaimOf(int shardId, ReplicaView view, ulong appliedIndex)
    {
        if (_open is null)
        {
            _open = _spare.TryPop(out var spare) ? spare : new ReadRound(_loop.Options.Loop);
            _open.Begin(++_lastId);
        }
        if (shardId >= _claims.Length)
            Array.Resize(ref _claims, 2 * (shardId + 1));
        ref var claim = ref _claims[shardId];
        if (claim is null || claim.RoundId != _open.Id || claim.View != view)
            claim = _open.AddClaim(shardId, _replicas.Find(shardId), view, appliedIndex);
        return claim;
    }

    private void RunSoon()
    {
        if (Interlocked.Exchange(ref _isPosted, 1) == 0)
            _loop.Post(_run);
    }

    private void Run()
    {
        Interlocked.Exchange(ref _isPosted, 0);
        var nowMicros = _loop.NowMicros;
        while (_answers.TryDequeue(out var answer))
        {
            OnAnswer(answer.Node, new MessageReader(answer.Bytes.AsSpan(0, answer.Length)));
            ArrayPool<byte>.Shared.Return(answer.Bytes);
        }
        EndDecided(nowMicros);
    }

    private void OnAnswer(int node, MessageReader answer)
    {
        try
        {
            answer.ReadInt();
            var id = answer.ReadNumber();
            _witnesses.OnAnswered(node);
            foreach (var round in _sent)
            {
                if (round.Id == id)
                    round.OnAnswer(node, ref answer);
            }
        }
        catch (PeerProtocolException malformed)
        {
            _loop.Failures.Report($"from node {node}", malformed);
        }
    }

    private void Ask(ReadRound round, long nowMicros)
    {
        var nodes = _witnesses.Choose(round, nowMicros);
        if (nodes.Count == 0)
            return;
        _question.Reset();
        _question.WriteNumber(_loop.Options.Loop);
        _question.WriteNumber(round.Id);
        foreach (var claim in round.Claims)
        {
            _question.WriteNumber(claim.ShardId);
            var reports = claim is { IsConfirmed: null, View.IsLeader: false } && !round.IsWidened;
            _question.WriteNumber(reports ? claim.Replica!.ReaderOf(_loop.Options.Loop).TakeUnreported() : 0);
        }
        foreach (var node in nodes)
            _messenger.Send(node, MessageTopic.TermRequests, _question.Written);
    }

    private void EndDecided(long nowMicros)
    {
        var left = 0;
        for (var i = 0; i < _sent.Count; i++)
        {
            var round = _sent[i];
            if (round is { Awaited.Count: 0, IsWidened: false })
                Widen(round, nowMicros);
            if (round.Awaited.Count == 0)
                round.FailUndecided();
            // The clients that get their replies now will probably send more.
            _expectsReads |= round.WaiterCount > 1 && round.Awaited.Count == 0;
            round.EndDecided(nowMicros);
            if (round == _blocking && (round.IsOver || round.IsWidened))
                _blocking = null;
            if (round.IsOver)
                _spare.Push(round);
            else
                _sent[left++] = round;
        }
        _sent.RemoveRange(left, _sent.Count - left);
    }

    private void Widen(ReadRound round, long nowMicros)
    {
        round.IsWidened = true;
        Ask(round, nowMicros);
    }

    private void Tick(long nowMicros)
    {
        foreach (var round in _sent)
        {
            var lateMicros = nowMicros - round.SentMicros - round.ExpectedMicros;
            if (lateMicros <= LateMicros)
                continue;
            if (!round.IsWidened)
            {
                foreach (var node in round.Awaited)
                    _witnesses.OnLate(node, nowMicros);
                Widen(round, nowMicros);
            }
            else if (lateMicros > PatienceMicros + round.ExpectedMicros)
            {
                round.FailUndecided();
            }
            RunSoon();
        }
    }
}
