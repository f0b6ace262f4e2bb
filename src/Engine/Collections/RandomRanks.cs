namespace ShardStore.Engine;

/// <summary>Draws ranks below a count with SplitMix64. Unlike <see cref="Random"/>, it is certain to give the same
/// sequence on every runtime, which replicas need for SPOP.</summary>
internal struct RandomRanks(ulong seed, long count)
{
    private ulong _state = seed;
    private long _drawn;
    private Dictionary<long, long>? _swapped;

    public long Next() => Below(count);

    /// <summary>One step of a Fisher-Yates shuffle that stores only the positions it has changed.</summary>
    public long NextDistinct()
    {
        _swapped ??= [];
        var position = _drawn + Below(count - _drawn);
        var rank = _swapped.GetValueOrDefault(position, position);
        _swapped[position] = _swapped.GetValueOrDefault(_drawn, _drawn);
        _swapped.Remove(_drawn++);
        return rank;
    }

    private long Below(long bound)
    {
        var mixed = _state += 0x9E37_79B9_7F4A_7C15;
        mixed = (mixed ^ (mixed >> 30)) * 0xBF58_476D_1CE4_E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D0_49BB_1331_11EB;
        return (long)Math.BigMul(mixed ^ (mixed >> 31), (ulong)bound, out _);
    }
}
