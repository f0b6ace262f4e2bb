using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The records on which one attempt of a transaction runs. A run that needs others is discarded, but it
/// continues as if they were missing, so that one more fetch usually brings everything. That does not help if each
/// record leads to the next, so a run may be allowed to wait for fetches instead.</summary>
/// <param name="shardOfSlot">Must not change during the attempt.</param>
public sealed class FetchedRecords(Func<int, ShardRange> shardOfSlot) : IRecordReader
{
    internal const string NotFetched = "ERR the key has not been fetched yet";

    /// <summary>A command with several keys is sent to each of their shards to be rehearsed.</summary>
    private const int SharedCommandBytesMax = 64 << 10;

    private readonly Dictionary<int, Participant> _participants = [];
    private readonly Dictionary<byte[], FetchedKey>.AlternateLookup<ReadOnlySpan<byte>> _keys =
        new Dictionary<byte[], FetchedKey>(new KeyComparer()).GetAlternateLookup<ReadOnlySpan<byte>>();

    private readonly FetchedPages _pages = new();
    private readonly List<FetchedKey> _keysOfCommand = [];
    private Func<bool>? _tryFetch;
    private int _commands;
    private bool _needsValues;
    private bool _needsParts;
    private bool _copiesValue;
    private bool _lacksPages;

    public IReadOnlyCollection<Participant> Participants => _participants.Values;

    /// <summary>The current run has needed something that is not here.</summary>
    public bool IsIncomplete => MissCount > 0;

    public bool HasAllKeys { get; private set; }

    /// <summary>The number of records that the current run has read before it became incomplete.</summary>
    public int ReadCount { get; private set; }

    /// <summary>A run has needed keys that were not known at the last <see cref="Forget"/>.</summary>
    public bool HasNewKeys { get; private set; }

    /// <summary>How often the current run has continued without a record.</summary>
    internal int MissCount { get; private set; }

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
        {
            var found = Find(key.Database, key.Key);
            (found.IsUsed, found.NeedsValue) = (true, found.NeedsValue || key.NeedsValue);
            found.NeededPart = key.NeededPart ?? found.NeededPart;
        }
    }

    /// <summary>Makes the transaction lock every shard as a whole.</summary>
    public void WantAllKeys()
    {
        for (var slot = 0; !HasAllKeys && slot < HashSlot.Count; slot = shardOfSlot(slot).LastSlot + 1)
            ParticipantOf(slot).HasAllKeys = HasNewKeys = true;
        HasAllKeys = true;
    }

    /// <summary>Wants all keys again, because they have been locked since their fetch. No run may have begun.</summary>
    public void Forget()
    {
        HasNewKeys = false;
        _pages.ForgetHeads();
        foreach (var key in AllKeys)
        {
            (key.Sequence, key.HasValue, key.Value, key.Part) = (null, false, default, null);
            key.Want();
        }
    }

    /// <summary>The reply must stay unchanged until the attempt ends. Returns false if the attempt is outdated.
    /// </summary>
    public bool TryAdd(int shardId, ReadOnlyMemory<byte> reply) => _participants[shardId].TryAdd(reply, _pages);

    public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into)
    {
        ReadCount += IsIncomplete ? 0 : 1;
        if (space == KeySpace.Page)
            return TryReadPage(CollectionId.OfKey(key), CollectionId.PageOf(key), into);
        Invariant.Check(space.Kind == KeySpace.User, "a transaction reads only keys and their pages");
        var found = Find(space.Database, key);
        (found.IsUsed, found.NeedsValue) = (true, found.NeedsValue || _needsValues);
        _keysOfCommand.Add(found);
        if (_needsParts)
            return TryReadPart(found, into);
        if (found.Sequence is null || (found.Sequence != 0 && _needsValues && !found.HasValue))
        {
            found.Want();
            if (!TryFetch())
                return false;
        }
        if (found.Sequence > 0)
            found.Value.Span.CopyTo(into.Reset(found.Value.Length, found.ExpireAtMs, found.Sequence.Value));
        return found.Sequence > 0;
    }

    /// <param name="tryFetch">See <see cref="TransactionRun.TryFetch"/>.</param>
    internal void BeginRun(Func<bool>? tryFetch)
    {
        (_tryFetch, MissCount, ReadCount, _commands) = (tryFetch, 0, 0, 0);
        foreach (var key in AllKeys)
            (key.IsUsed, key.IsIncomplete, key.Commands) = (false, false, null);
        foreach (var participant in _participants.Values)
            participant.Changes.ResetWrittenCount();
    }

    /// <summary>Returns false if the command must not run, because it would find an incomplete collection.</summary>
    internal bool TryBeginCommand(int database, CommandSpec spec, ArgumentList arguments)
    {
        _needsParts = NeedsParts(spec);
        _needsValues = !_needsParts && NeedsValues(spec) && (spec.Name != "set" || !OnlyReplaces(arguments));
        _copiesValue = spec.Name is "rename" or "renamenx" or "copy";
        _commands++;
        _keysOfCommand.Clear();
        if (spec.IsScript || database == DatabaseChange.None)
            return true;
        foreach (var (index, _) in spec.KeysOf(arguments))
        {
            var key = Find(database, arguments[index]);
            key.NeedsValue |= _needsValues && key.Sequence is null;
            _keysOfCommand.Add(key);
        }
        if (!IsIncomplete && _keysOfCommand.Exists(static key => key.Sequence is null))
            _tryFetch?.Invoke();
        if (!_copiesValue && (_keysOfCommand.Count == 1 || arguments.Bytes.Length <= SharedCommandBytesMax))
            RecordForRehearsal(arguments);
        var mayRun = !_keysOfCommand.Exists(static key => key.IsIncomplete);
        MissCount += mayRun ? 0 : 1;
        return mayRun;
    }

    /// <summary>Decides whether the reads until the next command fetch large strings.</summary>
    internal void SetNeedsValues(bool needsValues) => (_needsValues, _needsParts) = (needsValues, false);

    /// <summary>Repeats an action that calls <see cref="HasOrWants"/> until it wants no more pages.</summary>
    internal void FetchPages(Action visit)
    {
        for (_lacksPages = true; _lacksPages;)
        {
            _lacksPages = false;
            visit();
            if (_lacksPages)
                FetchOrEndCommand();
        }
    }

    internal bool HasOrWants(CollectionId id, long number)
    {
        if (_pages.TryGet(id, number, out _))
            return true;
        _lacksPages |= _pages.TryWant(id, number);
        return false;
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
        or "expiretime" or "pexpiretime" or "object|refcount"
        or WatchCommand.Name or ExecCommand.Name);

    private static bool NeedsParts(CommandSpec spec) =>
        spec.Name is "strlen" or "getrange" or "substr" or "getbit" or "bitcount" or "bitpos" or "bitfield_ro";

    private static bool OnlyReplaces(ArgumentList set) =>
        SetOptions.TryParse(set, 3, isGetEx: false, out var options)
        && options is { RepliesOld: false, Condition: null };

    private void Want(int database, CommandSpec command, ArgumentList arguments) =>
        ShardCommands.VisitKeys(command, arguments, (Records: this, database), static (state, spec, key) =>
        {
            var found = state.Records.Find(state.database, key);
            if (NeedsParts(spec))
                found.NeededPart ??= ValueRange.None;
            else
                found.NeedsValue |= NeedsValues(spec) && spec.Name != "set";
        });

    private List<FetchedListing> ListingsOf(int database, byte[]? pattern)
    {
        WantAllKeys();
        List<FetchedListing> found = [];
        foreach (var listings in _participants.Values.Select(static participant => participant.Listings))
        {
            if (listings.Find(each => each.IsFor(database, pattern)) is not { } listing)
                listings.Add(listing = new FetchedListing(database, pattern));
            found.Add(listing);
        }
        if (found.Exists(static listing => listing.Digest is null))
            TryFetch();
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
        var found = new FetchedKey(ParticipantOf(HashSlot.Of(key)), database, key.ToArray()) { Namesake = first };
        _keys.Dictionary[found.Key] = found;
        found.Participant.Keys.Add(found);
        found.Want();
        HasNewKeys |= !HasAllKeys;
        return found;
    }

    /// <summary>A shard rehearses a command as if the keys of other shards were missing. A run that waits for its
    /// fetches already has the pages of its earlier commands.</summary>
    private void RecordForRehearsal(ArgumentList arguments)
    {
        RespArguments? command = null;
        foreach (var key in _keysOfCommand)
        {
            if (!key.IsPaged)
                continue;
            if (command is null)
                (command = new RespArguments()).AddAll(arguments);
            if (key.Commands is null || (_tryFetch is not null && !IsIncomplete))
                key.Commands = [];
            key.Commands.Add(command);
        }
    }

    private bool TryReadPart(FetchedKey key, RecordBuffer into)
    {
        if (!key.Holds(into.Wanted))
        {
            key.WantPart(into.Wanted);
            FetchOrEndCommand();
        }
        if (key.Sequence is not (> 0 and var sequence))
            return false;
        var (part, length) = key.HasValue ? (ValueRange.All, key.Value.Length) : key.Part!.Value;
        key.Value.Span.CopyTo(into.Reset(part.Within(length), length, key.ExpireAtMs, sequence));
        return true;
    }

    private bool TryReadPage(CollectionId id, long number, RecordBuffer into)
    {
        if (!_pages.TryGet(id, number, out var page))
        {
            _pages.WantAround(id, number, _commands, readsAll: _copiesValue);
            foreach (var key in _keysOfCommand.Where(static key => key.NeedsRehearsal))
                key.Want();
            FetchOrEndCommand();
            if (!_pages.TryGet(id, number, out page))
                return false;
        }
        page.Span.CopyTo(into.Reset(page.Length, expireAtMs: 0, sequence: 0));
        return true;
    }

    private void FetchOrEndCommand()
    {
        if (TryFetch())
            return;
        _keysOfCommand.ForEach(static each => each.IsIncomplete = true);
        throw new CommandException(NotFetched);
    }

    /// <summary>Returns false if the run has to continue without what it wants.</summary>
    private bool TryFetch()
    {
        if (!IsIncomplete && _tryFetch?.Invoke() == true)
            return true;
        MissCount++;
        return false;
    }
}
