using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>What one attempt of a transaction knows about a key.</summary>
internal sealed class FetchedKey(Participant participant, int database, byte[] key)
{
    /// <summary>A command that keeps asking for other parts probably reads the whole string.</summary>
    private const int PartsMax = 3;

    private RespArguments[] _rehearsed = [];
    private int _parts;

    public int Database => database;

    /// <summary>The key of the same name in another database.</summary>
    public FetchedKey? Namesake { get; init; }

    public byte[] Key => key;

    public Participant Participant => participant;

    /// <inheritdoc cref="Participant.Want"/>
    public bool IsWanted { get; set; }

    public bool NeedsValue { get; set; }

    /// <summary>The bytes of a long string that are needed with its length, unless the whole value is.</summary>
    public ValueRange? NeededPart { get; set; }

    /// <summary>What the last fetch has asked for.</summary>
    public ValueRange? RequestedPart { get; set; }

    /// <summary>What <see cref="Value"/> holds of a long string, without <see cref="HasValue"/>.</summary>
    public (ValueRange Range, int WholeLength)? Part { get; set; }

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

    public bool Holds(ValueRange wanted) => Sequence == 0 || HasValue || (Part is var (range, length)
        && wanted.Within(length) is var (start, end) && (start == end || (start >= range.Start && end <= range.End)));

    public void WantPart(ValueRange wanted)
    {
        NeededPart = NeededPart is not { Length: > 0 } old ? wanted
            : wanted.Length == 0 ? old
            : new ValueRange(Math.Min(old.Start, wanted.Start), Math.Max(old.End, wanted.End));
        NeedsValue |= wanted.Length > 0 && ++_parts > PartsMax;
        Want();
    }

    public RespArguments[] TakeRehearsal() => NeedsRehearsal ? _rehearsed = [.. Commands!] : [];
}
