using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The records on which one attempt of a transaction runs. A run that needs others is discarded, but it
/// continues as if they were missing, so that one more fetch usually brings everything.</summary>
/// <param name="shardOfSlot">Must not change during the attempt.</param>
public sealed class FetchedRecords(Func<int, ShardRange> shardOfSlot) : IRecordReader
{
    internal const string NotFetched = "ERR the key has not been fetched yet";

    private const long PageRadiusMax = 1 << 18;

    private readonly Dictionary<int, Participant> _participants = [];
    private readonly Dictionary<byte[], FetchedKey>.AlternateLookup<ReadOnlySpan<byte>> _keys =
        new Dictionary<byte[], FetchedKey>(new KeyComparer()).GetAlternateLookup<ReadOnlySpan<byte>>();

    private readonly Dictionary<byte[], ReadOnlyMemory<byte>> _pages = new(new KeyComparer());
    private readonly Dictionary<(CollectionId Id, int Command), long> _radii = [];
    private readonly List<FetchedKey> _keysOfCommand = [];
    private int _commands;
    private bool _needsValues;

    public IReadOnlyCollection<Participant> Participants => _participants.Values;

    /// <summary>The current run has needed something that is not here.</summary>
    public bool IsIncomplete { get; private set; }

    public bool HasAllKeys { get; private set; }

    private IEnumerable<FetchedKey> AllKeys => _participants.Values.SelectMany(static each => each.Keys);

    /// <summary>Wants the keys that a request names or watches.</summary>
    public void Want(Invocation request)
    {
        var arguments = request.Arguments.List;
        var database = request.Database;
        if (request.Spec.Name != ExecCommand.Name)
        {
            Want(database, request.Spec, arguments);
            for (var i = 1; request.Spec.Name == WatchCommand.Name && i < arguments.Count; i++)
                Find(database, arguments[i]).Watch ??= new FetchedWatch();
            return;
        }
        var watched = ExecCommand.Watched(arguments);
        for (var i = 0; i < watched.Count; i += 2)
        {
            var seen = KeyVersion.Of(Token.Integer(watched[i + 1]));
            Find(seen.Database, watched[i]).Watch ??= seen.MissingSince is null ? null : new FetchedWatch();
        }
        foreach (var command in new ExecCommand.Queued(arguments))
        {
            var spec = ShardCommands.Table.Resolve(command)!;
            if (spec.Name == DatabaseCommands.SelectName)
                database = DatabaseCommands.Parse(command[1]);
            Want(database, spec, command);
        }
    }

    /// <summary>Wants the keys that an earlier attempt has discovered, so that they are all reserved at once.</summary>
    public void Want(FetchedRecords earlier)
    {
        foreach (var key in earlier.AllKeys.Where(static key => key.IsUsed))
            Find(key.Database, key.Key).NeedsValue |= key.NeedsValue;
    }

    /// <summary>The reply must stay unchanged until the attempt ends. Returns false if the attempt is outdated.
    /// </summary>
    public bool TryAdd(int shardId, ReadOnlyMemory<byte> reply) => _participants[shardId].TryAdd(reply, _pages);

    public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into)
    {
        if (space == KeySpace.Page)
            return TryReadPage(key, into);
        Invariant.Check(space.Kind == KeySpace.User, "a transaction reads only keys and their pages");
        var found = Find(space.Database, key);
        (found.IsUsed, found.NeedsValue) = (true, found.NeedsValue || _needsValues);
        _keysOfCommand.Add(found);
        if (found.Sequence is null || (found.Sequence != 0 && _needsValues && !found.HasValue))
        {
            IsIncomplete = found.IsWanted = true;
            return false;
        }
        if (found.Sequence > 0)
            found.Value.Span.CopyTo(into.Reset(found.Value.Length, found.ExpireAtMs, found.Sequence.Value));
        return found.Sequence > 0;
    }

    internal void BeginRun()
    {
        (IsIncomplete, _commands) = (false, 0);
        foreach (var key in AllKeys)
            (key.IsUsed, key.IsIncomplete, key.Commands) = (false, false, null);
        foreach (var participant in _participants.Values)
            participant.Changes.ResetWrittenCount();
    }

    /// <summary>Returns false if the command must not run, because it would find an incomplete collection.</summary>
    internal bool TryBeginCommand(int database, CommandSpec spec, ArgumentList arguments)
    {
        _needsValues = NeedsValues(spec) && (spec.Name != "set" || !OnlyReplaces(arguments));
        _commands++;
        _keysOfCommand.Clear();
        if (spec.IsScript || database == DatabaseChange.None)
            return true;
        foreach (var (index, _) in spec.KeysOf(arguments))
            _keysOfCommand.Add(Find(database, arguments[index]));
        if (_keysOfCommand is [{ Sequence: { } sequence } key]
            && KeyTypes.ValueBytes(sequence, key.Value.Span) > key.Value.Length)
        {
            (key.Commands ??= []).Add(new RespArguments());
            key.Commands[^1].AddAll(arguments);
        }
        return !_keysOfCommand.Exists(static key => key.IsIncomplete);
    }

    internal FetchedWatch WatchOf(int database, ReadOnlySpan<byte> key) => Find(database, key).Watch!;

    internal Participant ParticipantOf(int slot)
    {
        var id = shardOfSlot(slot).Id;
        return _participants.TryGetValue(id, out var known) ? known : _participants[id] = new Participant(id);
    }

    /// <summary>Like any listing, this makes the transaction lock every shard as a whole.</summary>
    internal long CountKeys(int database) =>
        ListingsOf(database, pattern: null).Sum(static listing => listing.Digest ?? 0);

    internal void VisitKeys(int database, byte[] pattern, IRecordVisitor visitor)
    {
        foreach (var (sequence, expireAtMs, key) in ListingsOf(database, pattern).SelectMany(static each => each.Keys))
            visitor.Visit(Databases.KeysOf(database), key.Span, [], expireAtMs, sequence);
    }

    /// <summary>A large string is not fetched only to be replaced or deleted.</summary>
    private static bool NeedsValues(CommandSpec spec) => spec.Name is not ("del" or "unlink" or "exists" or "touch"
        or "type" or "ttl" or "pttl" or "mset" or "msetnx" or "setex" or "psetex" or "setnx" or "dbsize"
        or WatchCommand.Name or WatchCommand.OlderName or ExecCommand.Name);

    private static bool OnlyReplaces(ArgumentList set) =>
        set.Count == 3 || (set.Count == 5 && (Token.Is(set[3], "EX"u8) || Token.Is(set[3], "PX"u8)));

    private void Want(int database, CommandSpec command, ArgumentList arguments) =>
        ShardCommands.VisitKeys(command, arguments, (Records: this, Database: database), static (state, spec, key) =>
            state.Records.Find(state.Database, key).NeedsValue |= NeedsValues(spec) && spec.Name != "set");

    private List<FetchedListing> ListingsOf(int database, byte[]? pattern)
    {
        for (var slot = 0; !HasAllKeys && slot < HashSlot.Count; slot = shardOfSlot(slot).LastSlot + 1)
            ParticipantOf(slot).HasAllKeys = true;
        HasAllKeys = true;
        List<FetchedListing> found = [];
        foreach (var listings in _participants.Values.Select(static participant => participant.Listings))
        {
            if (listings.Find(each => each.IsFor(database, pattern)) is not { } listing)
                listings.Add(listing = new FetchedListing(database, pattern));
            IsIncomplete |= listing.Digest is null;
            found.Add(listing);
        }
        return found;
    }

    private FetchedKey Find(int database, ReadOnlySpan<byte> key)
    {
        _keys.TryGetValue(key, out var first);
        for (var known = first; known is not null; known = known.Namesake)
        {
            if (known.Database == database)
                return known;
        }
        var found = new FetchedKey(database, key.ToArray()) { Namesake = first };
        _keys.Dictionary[found.Key] = found;
        ParticipantOf(HashSlot.Of(key)).Keys.Add(found);
        return found;
    }

    /// <summary>A shard cannot rehearse a command whose other keys are elsewhere. If such a command keeps missing
    /// pages, it probably reads the whole collection, so more and more of the neighboring pages are fetched.</summary>
    private bool TryReadPage(ReadOnlySpan<byte> key, RecordBuffer into)
    {
        if (_pages.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var page))
        {
            page.Span.CopyTo(into.Reset(page.Length, expireAtMs: 0, sequence: 0));
            return true;
        }
        var id = CollectionId.OfKey(key);
        var (participant, radius) = (ParticipantOf(id.Slot), _radii.GetValueOrDefault((id, _commands)));
        _radii[(id, _commands)] = Math.Min(PageRadiusMax, (3 * radius) + 1);
        participant.WantedPages.Add((key.ToArray(), radius));
        // The collection may have been renamed within its slot, so all heads that could be its own are fetched again.
        foreach (var head in participant.Keys)
            head.IsWanted |= KeyTypes.Of(head.Sequence ?? 0) != KeyType.String && HashSlot.Of(head.Key) == id.Slot;
        _keysOfCommand.ForEach(static each => each.IsIncomplete = true);
        IsIncomplete = true;
        throw new CommandException(NotFetched);
    }
}
