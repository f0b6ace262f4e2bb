using System.Globalization;
using ShardStore.Resp;

namespace ShardStore.Client;

/// <summary>What has happened to a key.</summary>
public enum ChangeKind
{
    /// <summary>The key was created, or its value or TTL has changed.</summary>
    Written,

    /// <summary>A command has deleted the key.</summary>
    Deleted,

    /// <summary>The key's TTL has passed.</summary>
    Expired,

    /// <summary>The key was deleted to free memory.</summary>
    Evicted,

    /// <summary>Changes are missing. Read all keys for which <see cref="KeyChange.Covers"/> is true again, and drop
    /// your copies of those that no longer exist.</summary>
    Resync,
}

/// <summary>An entry of a change stream.</summary>
public sealed class KeyChange
{
    private static readonly KvBytes s_fieldPrefix = "field:";

    private KeyChange(string id, long sequence) => (Id, Sequence) = (id, sequence);

    /// <summary>What has happened.</summary>
    public ChangeKind Kind { get; private set; } = ChangeKind.Resync;

    /// <summary>The number of the entry in its stream.</summary>
    public long Sequence { get; }

    /// <summary>The database of the key.</summary>
    public int Database { get; private set; }

    /// <summary>Empty for a resync.</summary>
    public KvBytes Key { get; private set; }

    /// <summary>As TYPE returns it after the change.</summary>
    public string Type { get; private set; } = "none";

    /// <summary>Grows with each command that changes the key.</summary>
    public long Version { get; private set; }

    /// <summary>Null if the key has no TTL.</summary>
    public DateTimeOffset? ExpiresAt { get; private set; }

    /// <summary>The new string or JSON document, if the stream has values and it is not too long.</summary>
    public KvBytes? Value { get; private set; }

    /// <summary>All fields of the new hash, under the same conditions. Otherwise, null.</summary>
    public IReadOnlyList<KeyValuePair<KvBytes, KvBytes>>? Fields => HashFields;

    internal string Id { get; }

    internal (int First, int Last) Slots { get; set; } = (0, HashSlot.Count - 1);

    private List<KeyValuePair<KvBytes, KvBytes>>? HashFields { get; set; }

    /// <summary>Whether the change concerns a key. A resync concerns a range of slots, in all captured databases.
    /// </summary>
    public bool Covers(KvBytes key) => Kind != ChangeKind.Resync ? key == Key
        : HashSlot.Of(key.Span) is var slot && slot >= Slots.First && slot <= Slots.Last;

    /// <summary>Stands for all entries up to a sequence number.</summary>
    internal static KeyChange ResyncOfAll(string id, long sequence) => new(id, sequence);

    internal static KeyChange Of(StreamEntry entry)
    {
        if (entry.Fields is not [var first, ..] || first.Key != "seq")
        {
            throw new ClientException(
                ClientErrorKind.Protocol, $"entry {entry.Id} is not a change; the key holds another stream", false);
        }
        var change = new KeyChange(entry.Id, Number(first.Value.Span));
        foreach (var (name, value) in entry.Fields.Skip(1))
        {
            if (name.Span.StartsWith(s_fieldPrefix.Span))
                (change.HashFields ??= []).Add(new(name.Memory[s_fieldPrefix.Length..], value));
            else
                change.Set(name.ToString(), value);
        }
        return change;
    }

    private static long Number(ReadOnlySpan<byte> digits) => long.Parse(digits, CultureInfo.InvariantCulture);

    /// <summary>Fields that a later release may add are ignored.</summary>
    private void Set(string name, KvBytes value)
    {
        switch (name)
        {
            case "op":
                Kind = value.ToString() switch
                {
                    "write" => ChangeKind.Written,
                    "del" => ChangeKind.Deleted,
                    "expired" => ChangeKind.Expired,
                    "evicted" => ChangeKind.Evicted,
                    _ => ChangeKind.Resync,
                };
                break;
            case "db":
                Database = (int)Number(value.Span);
                break;
            case "key":
                Key = value;
                break;
            case "type":
                Type = value.ToString();
                break;
            case "version":
                Version = Number(value.Span);
                break;
            case "expires" when Number(value.Span) is > 0 and var unixMs:
                ExpiresAt = DateTimeOffset.FromUnixTimeMilliseconds(
                    Math.Min(unixMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
                break;
            case "value":
                Value = value;
                break;
            case "slots" when value.Span.IndexOf((byte)'-') is var dash:
                Slots = ((int)Number(value.Span[..dash]), (int)Number(value.Span[(dash + 1)..]));
                break;
        }
    }
}
