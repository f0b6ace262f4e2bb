using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace ShardStore.Storage.Files;

/// <summary>CRC32C (Castagnoli), the checksum of everything we write to disk or to a peer. Eight bytes a step by the
/// CPU's own instruction where it has one. Of parts: begin with <see cref="Seed"/>, end with <see cref="Finish"/>.
/// </summary>
public static class Crc32C
{
    public const uint Seed = 0xFFFF_FFFF;

    /// <param name="bytes">What it is of.</param>
    /// <param name="before">The checksum of the bytes before them.</param>
    public static uint Compute(ReadOnlySpan<byte> bytes, uint before = 0) => Finish(Append(~before, bytes));

    public static uint Finish(uint running) => ~running;

    // Precompiled code would make a call for every eight bytes, and recovery verifies all stored data.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static uint Append(uint running, ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length >= sizeof(ulong))
        {
            running = BitOperations.Crc32C(running, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }
        foreach (var value in bytes)
            running = BitOperations.Crc32C(running, value);
        return running;
    }

    public static uint Append(uint running, ulong value) => BitOperations.Crc32C(running, value);

    public static uint Append(uint running, byte value) => BitOperations.Crc32C(running, value);
}
