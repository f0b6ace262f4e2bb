using System.Buffers.Binary;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>For each slot, the day on which a multi-key command last had keys both before it and at or after it. A
/// split at that slot would turn such a command into a CROSSSLOT error. Immutable.</summary>
public sealed class CrossedCuts(byte[] days)
{
    public const int DaysKept = 15;
    public static readonly CrossedCuts None = new([]);
    private const long DayMs = 86_400_000;

    /// <summary>Two bytes per slot, counting days since 1970. Empty until the first crossing.</summary>
    public ReadOnlySpan<byte> Bytes => days;

    public bool WasCrossed(int slot, long nowMs) => DayOf(slot) is > 0 and var day && day + DaysKept >= nowMs / DayMs;

    public bool WasCrossedToday(int slot, long nowMs) => DayOf(slot) >= nowMs / DayMs;

    public CrossedCuts With(IEnumerable<CrossedSlots> ranges, long nowMs)
    {
        var next = days.Length == 0 ? new byte[ShardMap.SlotCount * sizeof(ushort)] : [.. days];
        foreach (var (first, last) in ranges)
        {
            for (var slot = Math.Max(first, 0); slot <= Math.Min(last, ShardMap.SlotCount - 1); slot++)
                BinaryPrimitives.WriteUInt16LittleEndian(next.AsSpan(slot * sizeof(ushort)), (ushort)(nowMs / DayMs));
        }
        return new CrossedCuts(next);
    }

    private int DayOf(int slot) =>
        days.Length == 0 ? 0 : BinaryPrimitives.ReadUInt16LittleEndian(days.AsSpan(slot * sizeof(ushort)));
}
