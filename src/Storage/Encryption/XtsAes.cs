using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Security.Cryptography;

namespace ShardStore.Storage.Encryption;

/// <summary>XTS-AES-256 (IEEE 1619, NIST SP 800-38E) with data units of 512 bytes that are numbered from 0, which is
/// dm-crypt's aes-xts-plain64. The mode has no keystream, so an offset may be written again, and each block of 16 bytes
/// is independent of the others. .NET does not offer XTS, so this class computes the tweaks, and .NET does all of AES.
/// <para>A block of ciphertext that is all zeros has never been written, and decrypts to zeros. That keeps holes and
/// preallocated space as they are. Used by one thread at a time.</para></summary>
internal sealed class XtsAes : IDisposable
{
    public const int KeyBytes = 64;
    public const int BlockBytes = 16;

    private const int UnitBytes = 512;
    private const int UnitBlocks = UnitBytes / BlockBytes;

    /// <summary>The blocks and the tweaks of a piece stay in the CPU's first cache.</summary>
    private const int PieceBytes = 8 << 10;

    [ThreadStatic]
    private static Scratch? t_scratch;

    private readonly ICryptoTransform _encryptor;
    private readonly ICryptoTransform _decryptor;
    private readonly ICryptoTransform _tweakEncryptor;

    /// <param name="key">The key of the data, followed by the key of the tweaks.</param>
    public XtsAes(ReadOnlySpan<byte> key)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(key.Length, KeyBytes);
        using var aes = Aes.Create();
        (aes.Mode, aes.Padding) = (CipherMode.ECB, PaddingMode.None);
        aes.SetKey(key[..(KeyBytes / 2)]);
        (_encryptor, _decryptor) = (aes.CreateEncryptor(), aes.CreateDecryptor());
        aes.SetKey(key[(KeyBytes / 2)..]);
        _tweakEncryptor = aes.CreateEncryptor();
    }

    /// <summary>Works in place. The offset and the length must be multiples of <see cref="BlockBytes"/>.</summary>
    public void Transform(long offset, Span<byte> bytes, bool encrypts)
    {
        Invariant.Check((offset | (long)bytes.Length) % BlockBytes == 0, "XTS works on whole blocks");
        var scratch = t_scratch ??= new Scratch();
        while (!bytes.IsEmpty)
        {
            var length = Math.Min(bytes.Length, PieceBytes - (int)(offset % UnitBytes));
            TransformPiece(offset, BlocksOf(bytes[..length]), encrypts, scratch);
            bytes = bytes[length..];
            offset += length;
        }
    }

    public void Dispose()
    {
        _encryptor.Dispose();
        _decryptor.Dispose();
        _tweakEncryptor.Dispose();
    }

    private static Span<Vector128<long>> BlocksOf(Span<byte> bytes) => MemoryMarshal.Cast<byte, Vector128<long>>(bytes);

    /// <summary>Multiplies by x in GF(2^128), in constant time.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<long> Double(Vector128<long> tweak) => (tweak + tweak)
        ^ (Vector128.Shuffle(tweak.AsInt32() >> 31, Vector128.Create(3, 3, 1, 1)).AsInt64()
            & Vector128.Create(0x87L, 1L));

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void TransformPiece(long offset, Span<Vector128<long>> blocks, bool encrypts, Scratch scratch)
    {
        var tweaks = TweaksOf(offset, blocks.Length, scratch)[..blocks.Length];
        var work = BlocksOf(scratch.Blocks)[..blocks.Length];
        for (var i = 0; i < blocks.Length; i++)
            work[i] = blocks[i] ^ tweaks[i];
        (encrypts ? _encryptor : _decryptor)
            .TransformBlock(scratch.Blocks, 0, blocks.Length * BlockBytes, scratch.Blocks, 0);
        for (var i = 0; i < blocks.Length; i++)
        {
            if (encrypts || blocks[i] != Vector128<long>.Zero)
                blocks[i] = work[i] ^ tweaks[i];
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private Span<Vector128<long>> TweaksOf(long offset, int blocks, Scratch scratch)
    {
        var skipped = (int)(offset % UnitBytes) / BlockBytes;
        var units = (skipped + blocks + UnitBlocks - 1) / UnitBlocks;
        for (var unit = 0; unit < units; unit++)
        {
            BinaryPrimitives.WriteInt128LittleEndian(
                scratch.Blocks.AsSpan(unit * BlockBytes), (offset / UnitBytes) + unit);
        }
        _tweakEncryptor.TransformBlock(scratch.Blocks, 0, units * BlockBytes, scratch.Blocks, 0);
        var firstTweaks = BlocksOf(scratch.Blocks);
        for (var unit = 0; unit < units; unit++)
        {
            var tweak = firstTweaks[unit];
            foreach (ref var each in scratch.Tweaks.AsSpan(unit * UnitBlocks, UnitBlocks))
                (each, tweak) = (tweak, Double(tweak));
        }
        return scratch.Tweaks.AsSpan(skipped);
    }

    private sealed class Scratch
    {
        public byte[] Blocks { get; } = new byte[PieceBytes];
        public Vector128<long>[] Tweaks { get; } = new Vector128<long>[PieceBytes / BlockBytes];
    }
}
