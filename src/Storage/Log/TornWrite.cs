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
            return MayBeUnwritten(start, bodyStart);
        if (header.Sequence != sequence)
            return false;
        if (bodyStart + header.BodyBytes > window.Length)
            return true;
        if (header.NonZeroBytes > 0
            && LogFormat.CountNonZero(_stored.At(bodyStart, header.BodyBytes)) >= header.NonZeroBytes)
            return false;
        var (from, to) = FirstInvalidRecord(window.At(bodyStart, header.BodyBytes), sequence);
        return MayBeUnwritten((bodyStart + from) & -_blockBytes, (bodyStart + to + _blockBytes - 1) & -_blockBytes);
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

    private bool MayBeUnwritten(long from, long to)
    {
        for (var sector = from & -SectorBytes; sector < to; sector += SectorBytes)
        {
            var first = Math.Max(sector, start);
            var bytes = _stored.At(first, (int)(sector + SectorBytes - first));
            // Ciphertext may begin with a zero by chance, so only whole blocks count there.
            var written = bytes.IndexOfAnyExcept((byte)0) & -_blockBytes;
            if (written < 0 || first + written > Math.Max(from, first)
                || first + bytes.LastIndexOfAnyExcept((byte)0) + 1 < Math.Min(to, first + bytes.Length))
                return true;
        }
        return false;
    }
}
