using System.Buffers.Binary;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Identifies a write that a node forwards for a client and may have to send again. The node groups writes
/// into rounds, and starts the next round of a lane only when it has finished with the previous one.</summary>
/// <param name="Lane">Unique in the cluster.</param>
/// <param name="Round">Increases within the lane.</param>
/// <param name="Ordinal">Unique within the round, from 1. It is 0 for a write that has no ticket.</param>
/// <param name="After">The ordinal of the write that must have been applied first, or 0.</param>
public readonly record struct WriteTicket(ulong Lane, long Round, int Ordinal, int After)
{
    public bool IsNone => Ordinal == 0;

    /// <summary>Identifies, within the round, the writes of a pipeline that were sent to several shards at once. They
    /// hold their keys until all of them are committed. It is 0 for other writes.</summary>
    public int Group { get; init; }
}

/// <summary>Hears of the keys that a write with a <see cref="WriteTicket.Group"/> is about to change.</summary>
public interface IKeyHolds
{
    void Hold(in WriteTicket ticket, ReadOnlySpan<byte> key);
}

/// <summary>Applies writes with a <see cref="WriteTicket"/> exactly once and in order. A session record for each lane
/// holds the replies of its latest round. It is stored once for all consecutive writes of that lane in an entry.
/// <code>format:1 unused:1 round:8 (ordinal:varint length:varint reply)* zeros</code>
/// The header is that of <see cref="OnceCommand"/>'s records. An empty reply was not kept.</summary>
internal sealed class RoundLedger(ShardContext context)
{
    /// <summary>The limit for all replies of a round. Short ones are kept beyond it.</summary>
    public const int KeptBytesMax = OnceCommand.KeptElementsBytesMax;

    private const int ShortReplyBytesMax = 128;
    private const byte Format = 2;
    private const int HeadBytes = 10;

    /// <summary>FASTER overwrites a record in place only if its size stays the same.</summary>
    private const int PaddedBytes = 128;

    /// <summary>Expiry times are rounded, so that most updates leave the expiry index alone.</summary>
    private const long ExpiryStepMs = 600_000;

    private static readonly byte[] s_zeros = new byte[PaddedBytes];

    private readonly RespWriter _record = new();
    private readonly byte[] _key = new byte[sizeof(ulong)];
    private (ulong Lane, long Round)? _open;
    private int _highest;

    // Saves the search for the usual predecessor. A promoted script has yet to run, so nothing may follow it.
    private int _lastApplied;
    private ulong _changedVersion;

    public static bool IsRecord(ReadOnlySpan<byte> session) => session[0] == Format;

    /// <summary>Joins the records that the two parents of a merge have of the same round.</summary>
    public static byte[] Join(byte[] one, byte[] other) =>
        [.. one.AsSpan(0, HeadBytes), .. Replies(one), .. Replies(other)];

    /// <summary>Returns a record without the values in its replies.</summary>
    public static byte[] Erase(ReadOnlySpan<byte> stored)
    {
        var erased = new RespWriter();
        erased.WriteRaw(stored[..HeadBytes]);
        var replies = Replies(stored);
        for (var at = 0; at < replies.Length;)
        {
            Varint.Write(erased, Varint.Read(replies, ref at));
            var length = (int)Varint.Read(replies, ref at);
            var kept = StoredReplies.MayHoldValues(replies.Slice(at, length)) ? [] : replies.Slice(at, length);
            Varint.Write(erased, kept.Length);
            erased.WriteRaw(kept);
            at += length;
        }
        erased.WriteRaw(s_zeros.AsSpan(0, -erased.Length & (PaddedBytes - 1)));
        return erased.Written.ToArray();
    }

    /// <summary>Returns true if the write is to be executed. Otherwise, the reply is the recorded one, or it is empty
    /// because it is not the write's turn.</summary>
    public bool Admit(WriteTicket ticket, RespWriter reply)
    {
        var isOpen = _open == (ticket.Lane, ticket.Round) || TryOpen(ticket);
        if (isOpen && ticket.Ordinal <= _highest && TryFind(ticket.Ordinal, out var recorded))
        {
            reply.Clear();
            if (recorded.IsEmpty)
                reply.WriteError("SHARDSTORE.APPLIED this write was applied, but its reply was lost in a failover");
            reply.WriteRaw(recorded);
            return false;
        }
        if (isOpen && (ticket.After == 0 || ticket.After == _lastApplied
            || (TryFind(ticket.After, out var earlier) && !earlier.SequenceEqual(TransactionStep.Promoted))))
        {
            context.IsReplyLocal = false;
            return true;
        }
        reply.Clear();
        return false;
    }

    /// <summary>Records the reply of the write that was admitted last.</summary>
    public void Record(WriteTicket ticket, ReadOnlySpan<byte> reply)
    {
        // This marker decides which writes may follow, and the leader's trial run must agree with the log on that.
        var isPromoted = reply.SequenceEqual(TransactionStep.Promoted);
        var isTooLong = reply.Length > Math.Max(ShortReplyBytesMax, KeptBytesMax - _record.Length);
        if (!isPromoted && (context.IsReplyLocal || isTooLong))
            reply = [];
        Varint.Write(_record, ticket.Ordinal);
        Varint.Write(_record, reply.Length);
        _record.WriteRaw(reply);
        _lastApplied = isPromoted ? 0 : ticket.Ordinal;
        (_highest, _changedVersion) = (Math.Max(_highest, ticket.Ordinal), context.Keys.Version);
    }

    /// <summary>Stores what was recorded. The result does not depend on how often this is called within an entry.
    /// </summary>
    public void Close()
    {
        if (_changedVersion != 0)
        {
            var expireAtMs = (((context.NowMs + OnceCommand.SessionMs) / ExpiryStepMs) + 1) * ExpiryStepMs;
            _record.WriteRaw(s_zeros.AsSpan(0, -_record.Length & (PaddedBytes - 1)));
            context.Keys.Buffer.Put(KeySpace.Session, _key, _record.Written, expireAtMs, _changedVersion);
        }
        Discard();
    }

    public void Discard()
    {
        (_open, _highest, _lastApplied, _changedVersion) = (null, 0, 0, 0);
        _record.Clear();
    }

    /// <summary>No ordinal is 0, so the padding can be recognized.</summary>
    private static ReadOnlySpan<byte> Replies(ReadOnlySpan<byte> stored)
    {
        var at = HeadBytes;
        while (at < stored.Length && stored[at] != 0)
        {
            Varint.Read(stored, ref at);
            var length = (int)Varint.Read(stored, ref at);
            at += length;
        }
        return stored[HeadBytes..at];
    }

    /// <summary>Returns false if the lane has a later round.</summary>
    private bool TryOpen(WriteTicket ticket)
    {
        Close();
        BinaryPrimitives.WriteUInt64BigEndian(_key, ticket.Lane);
        var stored = context.Keys.TryRead(KeySpace.Session, _key) ? context.Keys.Record.Value : [];
        var round = stored.IsEmpty ? 0 : (long)OnceCommand.NumberOf(stored);
        if (round > ticket.Round)
            return false;
        _open = (ticket.Lane, ticket.Round);
        Span<byte> head = stackalloc byte[HeadBytes];
        (head[0], head[1]) = (Format, 0);
        BinaryPrimitives.WriteInt64LittleEndian(head[2..], ticket.Round);
        _record.WriteRaw(head);
        if (round == ticket.Round && !stored.IsEmpty)
            _record.WriteRaw(Replies(stored));
        for (var at = HeadBytes; at < _record.Length;)
            _highest = Math.Max(_highest, ReadNext(ref at, out _));
        return true;
    }

    private bool TryFind(int ordinal, out ReadOnlySpan<byte> reply)
    {
        reply = [];
        for (var at = HeadBytes; at < _record.Length;)
        {
            if (ReadNext(ref at, out reply) == ordinal)
                return true;
        }
        return false;
    }

    private int ReadNext(scoped ref int at, out ReadOnlySpan<byte> reply)
    {
        var (ordinal, length) = ((int)Varint.Read(_record.Written, ref at), (int)Varint.Read(_record.Written, ref at));
        reply = _record.Written.Slice(at, length);
        at += length;
        return ordinal;
    }
}
