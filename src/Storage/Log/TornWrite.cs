using System.Buffers.Binary;
using ShardStore.Storage.Encryption;

namespace ShardStore.Storage.Log;

/// <summary>Distinguishes a last batch that a crash has interrupted from one that was synced and corrupted later. Only
/// the first may be discarded, because the node may have acknowledged the second, and would vote as if it had not.
/// <para>Batches are written over zeros, so an interrupted write leaves zeros at the beginning or the end of a sector.
/// The first invalid record must overlap such zeros, and the batch must have fewer non-zero bytes than its header
/// states (a Berger code). Corruption that only produces zeros in such a place cannot be told from a crash.</para>
/// <para>In an encrypted log, the zeros are those of the ciphertext, and one of them corrupts its whole block.</para>
/// </summary>
internal readonly struct TornWrite(LogSegmentWindow window, long start, ulong salt)
{
    private const int SectorBytes = 512;

    private readonly LogSegmentWindow _stored = window.AsStored();
    private readonly int _blockBytes = window.IsEncrypted ? FileCipher.BlockBytes : 1;

    /// <summary>Whether a crash explains why the batch with this sequence number is invalid.</summary>
    public bool Explains(ulong sequence)
    {
        var bodyStart = start + LogFormat.BatchHeaderBytes;
        if (bodyStart > window.Length)
            return true;
        if (!LogFormat.TryReadBatchHeader(window.At(start, LogFormat.BatchHeaderBytes), salt, out var header))
        {
            // Ciphertext may begin with a zero by chance, and an invalid header has no count to rule that out.
            return MayBeUnwritten(start, bodyStart, zerosMin: window.IsEncrypted ? 2 : 1)
                || (window.Cipher is { } cipher && LacksOneByte(cipher));
        }
        if (header.Sequence != sequence)
            return false;
        if (bodyStart + header.BodyBytes > window.Length)
            return true;
        if (header.NonZeroBytes > 0
            && LogFormat.CountNonZero(_stored.At(bodyStart, header.BodyBytes)) >= header.NonZeroBytes)
            return false;
        var (from, to) = FirstInvalidRecord(window.At(bodyStart, header.BodyBytes), sequence);
        return MayBeUnwritten(
            (bodyStart + from) & -_blockBytes, (bodyStart + to + _blockBytes - 1) & -_blockBytes, zerosMin: 1);
    }

    /// <summary>Whether another byte in place of a zero at the beginning of a block makes the header valid.</summary>
    private bool LacksOneByte(FileCipher cipher)
    {
        var stored = _stored.At(start, LogFormat.BatchHeaderBytes);
        Span<byte> header = stackalloc byte[LogFormat.BatchHeaderBytes];
        for (var at = 0; at < header.Length; at += _blockBytes)
        {
            var beginsWrite = at == 0 || (start + at) % SectorBytes == 0;
            for (var value = 1; beginsWrite && stored[at] == 0 && value <= byte.MaxValue; value++)
            {
                stored.CopyTo(header);
                header[at] = (byte)value;
                cipher.Decrypt(start, header);
                if (LogFormat.TryReadBatchHeader(header, salt, out _))
                    return true;
            }
        }
        return false;
    }

    private (long From, long To) FirstInvalidRecord(ReadOnlySpan<byte> body, ulong sequence)
    {
        var at = 0;
        while (LogRecordCodec.TryRead(body[at..], salt, sequence, out _, out var payloadBytes))
            at += LogFormat.RecordHeaderBytes + payloadBytes;
        long claimed = body.Length - at < LogFormat.RecordHeaderBytes ? 0
            : BinaryPrimitives.ReadUInt32LittleEndian(body[(at + sizeof(uint))..]);
        return (at, Math.Min(body.Length, at + LogFormat.RecordHeaderBytes + claimed));
    }

    private bool MayBeUnwritten(long from, long to, int zerosMin)
    {
        for (var sector = from & -SectorBytes; sector < to; sector += SectorBytes)
        {
            var first = Math.Max(sector, start);
            var bytes = _stored.At(first, (int)(sector + SectorBytes - first));
            var written = bytes.IndexOfAnyExcept((byte)0);
            if (written < 0 || (written >= zerosMin && first + written > Math.Max(from, first))
                || first + bytes.LastIndexOfAnyExcept((byte)0) + 1 < Math.Min(to, first + bytes.Length))
                return true;
        }
        return false;
    }
}
