using ShardStore.Cli.Backup;
using ShardStore.Client;

namespace ShardStore.Cli.Import;

/// <summary>The replay of commands that share keys. Unlike a replica of Redis, the cluster expires keys and fields by
/// its own clock. A command that arrives late can therefore miss a value that it has changed on the source, and create
/// it again without a TTL. So a replay counts only if nothing that it depends on has expired by its end.</summary>
internal sealed class CommandReplay
{
    private readonly List<ReplicatedCommand> _commands;
    private readonly HashSet<KvBytes> _hashes = [];
    private readonly KvBytes[] _expiringHashes;

    // The earliest expiry of the keys, and of the hash fields, that the commands depend on.
    private long _keyMs = Expiry.Never;
    private long _fieldMs = Expiry.Never;
    private bool _hasRun;
    private bool _missedField;

    /// <summary>Advances <paramref name="known"/> past the commands.</summary>
    public CommandReplay(IEnumerable<ReplicatedCommand> commands, KnownExpiries known)
    {
        _commands = [.. commands];
        foreach (var command in _commands)
            Track(command, known);
        _expiringHashes = [.. _hashes.Where(key => known.Find(key) is { KeyMs: < Expiry.Never })];
    }

    public IEnumerable<KvBytes> Keys => _commands.SelectMany(command => command.Keys!).Distinct();

    public async ValueTask RunAsync(RestoreTarget cluster, CancellationToken stop)
    {
        if (_keyMs <= cluster.LatestMs)
            return;
        var done = 0;
        foreach (var run in CommandScripts.Runs(_commands.Select(command => command.Words)))
        {
            var key = _commands[done].Keys![0];
            try
            {
                var reply = await cluster.ExecuteAsync(key, CommandScripts.Join(key, run), RawCommandKind.Write, stop);
                var replies = run.Count == 1 ? [reply] : reply.Items.ToArray();
                _missedField |= replies.Where((each, i) => _commands[done + i].MayHaveMissedField(each)).Any();
            }
            catch (ClientException refused) when (refused.Kind == ClientErrorKind.Refused)
            {
                return;
            }
            done += run.Count;
        }
        _hasRun = true;
    }

    /// <summary>Whether the commands had the same effect as on the source, if they ran by the given time.</summary>
    public async ValueTask<bool> IsExactAsync(ImportTarget target, long latestMs, CancellationToken stop)
    {
        if (!_hasRun || _keyMs <= latestMs || (_missedField && _fieldMs <= latestMs))
            return false;
        // A hash disappears with its last field, and a write then creates it again without the key's TTL.
        foreach (var key in _fieldMs <= latestMs ? _expiringHashes : [])
        {
            if (await target.ExpiryOfAsync(key, stop) == Expiry.Never)
                return false;
        }
        return true;
    }

    private void Track(ReplicatedCommand command, KnownExpiries known)
    {
        var (key, earliest) = (command.Keys![0], Expiry.None);
        foreach (var input in command.Inputs)
        {
            var expiry = known.Find(input) ?? new Expiry(KeyMs: 0, FieldMs: 0);
            known.Set(input, expiry);
            earliest = new(Math.Min(earliest.KeyMs, expiry.KeyMs), Math.Min(earliest.FieldMs, expiry.FieldMs));
        }
        _keyMs = Math.Min(_keyMs, earliest.KeyMs);
        if (command.IsOnHash)
        {
            _fieldMs = Math.Min(_fieldMs, earliest.FieldMs);
            _hashes.Add(key);
        }
        if (command.Name == "RENAME")
        {
            known.Set(key, Expiry.None);
            known.Set(command.Keys[1], earliest);
            if (_hashes.Contains(key))
                _hashes.Add(command.Keys[1]);
        }
        else if (command.ExpiryAfter(earliest) is { } changed)
        {
            known.Set(key, changed);
        }
    }
}
