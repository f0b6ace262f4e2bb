using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>What one attempt of a transaction knows about a key.</summary>
internal sealed class FetchedKey(Participant participant, int database, byte[] key)
{
    private RespArguments[] _rehearsed = [];

    public int Database => database;

    /// <summary>The key of the same name in another database.</summary>
    public FetchedKey? Namesake { get; init; }

    public byte[] Key => key;

    public Participant Participant => participant;

    /// <inheritdoc cref="Participant.Want"/>
    public bool IsWanted { get; set; }

    public bool NeedsValue { get; set; }

    /// <summary>Null until the key has been fetched, and 0 if it does not exist.</summary>
    public ulong? Sequence { get; set; }

    public long ExpireAtMs { get; set; }

    public long Deletions { get; set; }

    /// <summary>Is set before the first fetch if WATCH asks for the key, or found it missing.</summary>
    public FetchedWatch? Watch { get; set; }

    public bool HasValue { get; set; }

    public ReadOnlyMemory<byte> Value { get; set; }

    public bool IsPaged => Sequence is { } sequence && KeyTypes.ValueBytes(sequence, Value.Span) > Value.Length;

    public bool IsUsed { get; set; }

    /// <summary>A command of this run stopped at a missing page, and may have left the collection inconsistent.
    /// </summary>
    public bool IsIncomplete { get; set; }

    /// <summary>What this run has called on the key, if it has pages.</summary>
    public List<RespArguments>? Commands { get; set; }

    /// <summary>The same commands would only return the same pages again.</summary>
    public bool NeedsRehearsal => Commands is not null && (Commands.Count != _rehearsed.Length
        || !Commands.Zip(_rehearsed).All(static pair => pair.First.List.Bytes.SequenceEqual(pair.Second.List.Bytes)));

    public void Want() => participant.Want(this);

    public RespArguments[] TakeRehearsal() => NeedsRehearsal ? _rehearsed = [.. Commands!] : [];
}
