namespace ShardStore.Storage;

/// <summary>The bytes of a value from <paramref name="Start"/> up to, but not including, <paramref name="End"/>.
/// </summary>
public readonly record struct ValueRange(int Start, int End)
{
    /// <summary>Asks only for a record's version, expiry time and length.</summary>
    public static ValueRange None => default;

    public static ValueRange All => new(0, int.MaxValue);

    public int Length => End - Start;

    public ValueRange Within(int valueBytes) => new(Math.Min(Start, valueBytes), Math.Min(End, valueBytes));
}
