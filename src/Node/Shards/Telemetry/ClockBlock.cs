using System.Buffers;
using System.Buffers.Binary;
using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>The sender's clocks, last of what rides on a consensus frame: a tag that is no version of a
/// <see cref="UtilizationBlock"/>, then two times in Unix milliseconds. Members that do not know it stop reading there.
/// </summary>
internal static class ClockBlock
{
    public const int Bytes = 1 + (2 * sizeof(long));
    private const byte Tag = 0xC1;

    /// <summary>The year 10,000.</summary>
    private const long MsMax = 253_402_300_800_000;

    public static void Write(ClockReading reading, IBufferWriter<byte> into)
    {
        var span = into.GetSpan(Bytes);
        span[0] = Tag;
        BinaryPrimitives.WriteInt64LittleEndian(span[1..], reading.MachineMs);
        BinaryPrimitives.WriteInt64LittleEndian(span[9..], reading.SettledMs);
        into.Advance(Bytes);
    }

    public static bool TryRead(ReadOnlySpan<byte> bytes, out ClockReading reading)
    {
        reading = default;
        if (bytes.Length < Bytes || bytes[0] != Tag)
            return false;
        reading = new ClockReading(
            BinaryPrimitives.ReadInt64LittleEndian(bytes[1..]), BinaryPrimitives.ReadInt64LittleEndian(bytes[9..]));
        return reading is { MachineMs: > 0 and < MsMax, SettledMs: >= 0 and < MsMax };
    }
}
