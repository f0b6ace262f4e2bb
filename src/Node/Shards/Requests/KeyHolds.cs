using ShardStore.Engine;

namespace ShardStore.Node.Shards.Requests;

/// <summary>Makes the writes of a pipeline visible in order, although they are sent to their shards at the same time.
/// Each replica holds a key when it applies such a write, until the client's node reports that the whole group is
/// committed. A request for a held key runs as usual, and only its reply waits. A group's release never depends on
/// such a reply, so two pipelines cannot wait for each other. One for each node, thread-safe.</summary>
public sealed class KeyHolds : IKeyHolds
{
    private const int BucketCount = 1 << 16;
    private const int SpareLinksMax = 1 << 16;

    /// <summary>How long a release is remembered. A write that is applied later holds its key until the timeout.
    /// </summary>
    private const long LaneMicros = 60_000_000;

    [ThreadStatic]
    private static bool t_isFound;

    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, Lane> _lanes = [];
    private readonly Stack<Link> _spareLinks = new();
    private readonly Stack<Group> _spareGroups = new();
    private Link?[]? _buckets;
    private volatile int _count;
    private long _nowMicros;

    /// <summary>The groups that were released because their node did not report in time.</summary>
    public long TimedOutCount { get; private set; }

    public void Hold(in WriteTicket ticket, ReadOnlySpan<byte> key)
    {
        var hash = RevealedKeys.HashOf(key);
        lock (_gate)
        {
            ref var first = ref (_buckets ??= new Link?[BucketCount])[hash % BucketCount];
            if (Find(ticket) is not { IsReleased: false } group || (first?.Group == group && first.Hash == hash))
                return;
            var link = _spareLinks.TryPop(out var spare) ? spare : new Link();
            (link.Hash, link.Group, link.Next, link.NextOfGroup) = (hash, group, first, group.Links);
            first = group.Links = link;
            _count++;
        }
    }

    /// <summary>The release may arrive before a follower has applied the group's writes.</summary>
    public void Release(in WriteTicket ticket)
    {
        lock (_gate)
        {
            if (Find(ticket) is { } group)
                Release(group);
        }
    }

    /// <summary>Whether the reply of a request that has just run could reveal a write of another group.</summary>
    public bool Delays(ClientRequest request) =>
        (_count > 0 || request.Script is not null) && Search(request, waiter: null);

    public bool IsHeld(ReadOnlySpan<byte> key) =>
        _count > 0 && Search(RevealedKeys.HashOf(key), own: default, waiter: null);

    public void Await(ReadOnlySpan<byte> key, HoldWaiter waiter) =>
        Search(RevealedKeys.HashOf(key), own: default, waiter);

    /// <summary>Makes the waiter wait for the groups that hold the request's keys now, and for no later ones.</summary>
    public void Await(ClientRequest request, HoldWaiter waiter) => Search(request, waiter);

    /// <summary>Returns a function that says whether a finished request has to wait, and then completes it later on a
    /// loop.</summary>
    public Func<ClientRequest, bool> DelayerFor(Action<Action> post) => request =>
        request.Outcome == RequestOutcome.Answered && Delays(request) && CompleteLater(request, post);

    /// <summary>Releases the groups whose node has failed, or whose other writes take too long.</summary>
    public void Tick(long nowMicros, long holdMicrosMax)
    {
        lock (_gate)
        {
            _nowMicros = nowMicros;
            foreach (var (id, lane) in _lanes)
            {
                if (nowMicros - lane.SinceMicros <= holdMicrosMax)
                    continue;
                foreach (var group in lane.Groups.Values)
                {
                    TimedOutCount += group.IsReleased ? 0 : 1;
                    Release(group);
                }
                if (nowMicros - lane.SinceMicros > LaneMicros)
                    _lanes.Remove(id);
            }
        }
    }

    private bool CompleteLater(ClientRequest request, Action<Action> post)
    {
        var waiter = new HoldWaiter(() => post(request.Complete));
        Await(request, waiter);
        waiter.Leave();
        return true;
    }

    private bool Search(ClientRequest request, HoldWaiter? waiter)
    {
        // The reply of a plain SET is always the same.
        if (request is { Spec.Name: "set", Arguments.Count: 3 })
            return false;
        if (request.Spec.HasSingleKey && request.Spec.Has(CommandFlags.Fast))
            return Search(RevealedKeys.HashOf(request.Arguments[1]), request.Ticket, waiter);
        t_isFound = request is { Script: IScriptTrace { HasPublished: true }, Forwarding.IsFromPeer: true }
            && SearchOwnGroup(request.Ticket, waiter);
        var areKeysKnown = _count == 0 || RevealedKeys.TryVisit(request, (Holds: this, request.Ticket, Waiter: waiter),
            static (search, hash) => t_isFound |= search.Holds.Search(hash, search.Ticket, search.Waiter));
        return (!areKeysKnown && SearchAllGroups(waiter)) || t_isFound;
    }

    /// <summary>A message is itself an effect of its pipeline, and must follow the earlier writes.</summary>
    private bool SearchOwnGroup(in WriteTicket ticket, HoldWaiter? waiter)
    {
        if (ticket.Group == 0 || ticket.Group == ticket.Ordinal)
            return false;
        lock (_gate)
        {
            if (Find(ticket) is not { IsReleased: false } group)
                return false;
            group.Add(waiter);
            return true;
        }
    }

    private bool SearchAllGroups(HoldWaiter? waiter)
    {
        if (waiter is null)
            return _count > 0;
        lock (_gate)
        {
            foreach (var group in _lanes.Values.SelectMany(static lane => lane.Groups.Values))
            {
                if (group.Links is not null)
                    group.Add(waiter);
            }
            return _count > 0;
        }
    }

    private bool Search(ulong hash, WriteTicket own, HoldWaiter? waiter)
    {
        if (_buckets is not { } buckets || Volatile.Read(ref buckets[hash % BucketCount]) is null)
            return false;
        lock (_gate)
        {
            for (var link = buckets[hash % BucketCount]; link is not null; link = link.Next)
            {
                if (link.Hash != hash || link.Group.Id == (own.Lane, own.Round, own.Group))
                    continue;
                if (waiter is null)
                    return true;
                link.Group.Add(waiter);
            }
            return false;
        }
    }

    /// <summary>Returns null if the round is over. A lane starts its next round only after all groups have ended.
    /// </summary>
    private Group? Find(in WriteTicket ticket)
    {
        if (!_lanes.TryGetValue(ticket.Lane, out var lane))
            _lanes[ticket.Lane] = lane = new Lane();
        if (ticket.Round < lane.Round)
            return null;
        if (ticket.Round > lane.Round)
        {
            foreach (var ended in lane.Groups.Values)
            {
                Release(ended);
                _spareGroups.Push(ended);
            }
            lane.Groups.Clear();
            (lane.Round, lane.SinceMicros) = (ticket.Round, _nowMicros);
        }
        if (lane.Groups.TryGetValue(ticket.Group, out var group))
            return group;
        group = lane.Groups[ticket.Group] = _spareGroups.TryPop(out var spare) ? spare : new Group();
        (group.Id, group.IsReleased) = ((ticket.Lane, ticket.Round, ticket.Group), false);
        return group;
    }

    private void Release(Group group)
    {
        for (var link = group.Links; link is not null; link = link.NextOfGroup)
        {
            ref var place = ref _buckets![link.Hash % BucketCount];
            while (place != link)
                place = ref place!.Next;
            place = link.Next;
            _count--;
            if (_spareLinks.Count < SpareLinksMax)
                _spareLinks.Push(link);
        }
        (group.Links, group.IsReleased) = (null, true);
        foreach (var waiter in group.Waiters)
            waiter.Leave();
        group.Waiters.Clear();
    }

    private sealed class Lane
    {
        public long Round { get; set; }
        public long SinceMicros { get; set; }
        public Dictionary<int, Group> Groups { get; } = [];
    }

    private sealed class Group
    {
        public (ulong Lane, long Round, int Group) Id { get; set; }
        public bool IsReleased { get; set; }
        public Link? Links { get; set; }
        public List<HoldWaiter> Waiters { get; } = [];

        public void Add(HoldWaiter? waiter)
        {
            if (waiter is null || (Waiters is [.., var last] && last == waiter))
                return;
            waiter.Join();
            Waiters.Add(waiter);
        }
    }

    private sealed class Link
    {
        public Link? Next;

        public ulong Hash { get; set; }
        public Group Group { get; set; } = null!;
        public Link? NextOfGroup { get; set; }
    }
}

/// <summary>Waits for the release of some groups. Its creator must call <see cref="Leave"/> after it has added them.
/// </summary>
/// <param name="done">Runs on any thread and under a lock, so it may only hand work to a loop.</param>
public sealed class HoldWaiter(Action done)
{
    private int _open = 1;

    public bool IsDone => Volatile.Read(ref _open) == 0;

    public void Join() => Interlocked.Increment(ref _open);

    public void Leave()
    {
        if (Interlocked.Decrement(ref _open) == 0)
            done();
    }
}
