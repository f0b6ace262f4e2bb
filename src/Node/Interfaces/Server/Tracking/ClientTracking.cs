using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Tracking;

internal enum TrackingMode
{
    Default,
    OptIn,
    OptOut,
    Broadcast,
}

/// <summary>CLIENT TRACKING on one connection. Replies are completed on several threads, so an invalidation could
/// overtake the reply that it is about, and the client would cache that value forever. Each invalidation therefore
/// waits until the tracked reads that had begun before it are answered.</summary>
internal sealed class ClientTracking(RespConnection connection, TrackingMode mode) : IKeyListener
{
    /// <summary>If more is waiting, the client is asked to drop its whole cache instead.</summary>
    private const int PendingBytesMax = 1 << 20;
    private const int OverheadBytes = 48;
    private const int SlotBytes = 24;
    private const long RepeatFlushMs = 1_000;

    // A null key stands for all keys.
    private readonly Queue<(byte[]? Key, long AfterRequest, bool IsRepetition)> _pending = new();
    private volatile RespConnection? _connection = connection;
    private int _pendingBytes;

    // A client does not expect an invalidation before the reply to CLIENT TRACKING.
    private long _lastRead = connection.RequestCount;
    private long _repeatFlushAtMs = long.MaxValue;

    public TrackingMode Mode => mode;
    public bool IsStandalone { get; } = connection.Session.IsStandalone;

    public byte[][] Prefixes
    {
        get;
        set => (field, PrefixBytes) = (value, MemoryBytesOf(value));
    } = [];

    public long PrefixBytes { get; private set; }

    public long PendingBytes => Volatile.Read(ref _pendingBytes) + ((long)SlotBytes * _pending.Capacity);

    /// <summary>The client that receives the invalidations instead of this one, or 0.</summary>
    public long RedirectId { get; set; }

    /// <summary>With NOLOOP, the <see cref="Invocation.Writer"/> of the client's requests, and otherwise 0.</summary>
    public long Writer { get; set; }

    /// <summary>CLIENT CACHING was sent for the next command or transaction.</summary>
    public bool IsOpted { get; set; }

    public bool CoversNextCommand =>
        mode is not (TrackingMode.OptIn or TrackingMode.OptOut) || IsOpted == (mode == TrackingMode.OptIn);

    public bool IsActive => _connection is not null;
    public bool HasPending => Volatile.Read(ref _pendingBytes) > 0;

    /// <summary>The announcement to other nodes has further copies of each prefix.</summary>
    public static long MemoryBytesOf(byte[][] prefixes) =>
        prefixes.Sum(static each => 3L * (OverheadBytes + each.Length));

    /// <summary>The table may refer to this object for a long time, and must not keep the connection alive.</summary>
    public void Stop()
    {
        _connection = null;
        lock (_pending)
        {
            _pending.Clear();
            _pending.TrimExcess();
            _pendingBytes = 0;
        }
    }

    public void Trim()
    {
        lock (_pending)
            _pending.TrimExcess();
    }

    /// <summary>On the connection's loop, before the request is executed.</summary>
    public void Track(ClientRequest request)
    {
        request.Writer = Writer;
        if (!CoversNextCommand)
            return;
        if (request.Script is ClientScriptCall call && BeginRead(request))
            call.Reads = new ScriptReads(_connection!.Session.Server.KeyChanges.Tracking, this, request);
        ShardCommands.VisitKeys(request.Spec, request.Arguments.List, (Client: this, Request: request),
            static (state, spec, key) =>
            {
                if (!spec.IsWrite && spec.IsListed)
                    state.Client.Track(state.Request, key);
            });
    }

    /// <summary>For a blocking read that is about to be answered. Tracking it like another read would hold back all
    /// invalidations for as long as it waits, so the client is kept from caching its reply instead.</summary>
    public void InvalidateAfterReply(byte[] key)
    {
        if (_connection is not { } own
            || (mode == TrackingMode.Broadcast && !Array.Exists(Prefixes, prefix => key.AsSpan().StartsWith(prefix))))
            return;
        Interlocked.Exchange(ref _lastRead, own.RequestCount);
        Enqueue(key);
    }

    public bool Wants(ChangeSource source, ReadOnlySpan<byte> key) =>
        source != (IsStandalone ? ChangeSource.Follower : ChangeSource.OtherNode)
        && _connection?.Session.Account?.Rights is { } rights
        && rights.MaySee(key, mode == TrackingMode.Broadcast ? DatabaseSet.All : DatabaseSet.None);

    /// <summary>A follower does not know the writer, but on the standalone port the leader's report arrives too.
    /// </summary>
    public bool KeepsTracking(ChangeSource source, long writer) =>
        Writer != 0 && (writer == Writer || (IsStandalone && source == ChangeSource.Follower));

    public void Invalidate(ReadOnlySpan<byte> key, ChangeSource source, long writer)
    {
        if (!KeepsTracking(source, writer))
            Enqueue(key.ToArray());
    }

    public void InvalidateAll() => Enqueue(key: null);

    /// <summary>node-redis still caches a reply that it receives together with a flush, and no node may be tracking
    /// that key any more. A second flush removes it. Called regularly.</summary>
    public void RepeatFlush()
    {
        var dueMs = Interlocked.Read(ref _repeatFlushAtMs);
        if (Environment.TickCount64 >= dueMs
            && Interlocked.CompareExchange(ref _repeatFlushAtMs, long.MaxValue, dueMs) == dueMs)
            Enqueue(key: null, isRepetition: true);
    }

    /// <summary>On the connection's loop, after it has queued that many replies.</summary>
    public void Deliver(long answeredCount)
    {
        while (TryTake(answeredCount, out var key))
        {
            var own = _connection!;
            var target = RedirectId == 0 ? own : own.Session.Server.Connections.Find(RedirectId);
            var message = new RespWriter { Protocol = (target ?? own).Protocol };
            if (target is not null)
                WriteInvalidation(message, key);
            else if (own.Protocol >= 3)
                WriteBrokenRedirect(message);
            (target ?? own).Push(message.Written.ToArray());
        }
    }

    private static void WriteInvalidation(RespWriter message, byte[]? key)
    {
        message.WriteRaw(message.Protocol >= 3
            ? ">2\r\n$10\r\ninvalidate\r\n"u8
            : "*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n"u8);
        if (key is null)
        {
            message.WriteNull();
            return;
        }
        message.WriteArrayHeader(1);
        message.WriteBulk(key);
    }

    private void WriteBrokenRedirect(RespWriter message)
    {
        message.WritePushHeader(2);
        message.WriteBulk("tracking-redir-broken"u8);
        message.WriteInteger(RedirectId);
    }

    private void Track(ClientRequest request, ReadOnlySpan<byte> key)
    {
        if (BeginRead(request))
            _connection!.Session.Server.KeyChanges.Tracking.Track(key, this);
    }

    /// <summary>Returns whether the request's keys must be tracked one by one.</summary>
    private bool BeginRead(ClientRequest request)
    {
        Interlocked.Exchange(ref _lastRead, _connection!.RequestCount);
        return request.Options.WatchesKeys = mode != TrackingMode.Broadcast;
    }

    private void Enqueue(byte[]? key, bool isRepetition = false)
    {
        if (_connection is not { } own)
            return;
        lock (_pending)
        {
            // A flush does not replace the keys that are waiting, for the reason given at RepeatFlush.
            if (_pendingBytes > PendingBytesMax)
            {
                _pending.Clear();
                (key, _pendingBytes, isRepetition) = (null, 0, false);
            }
            _pending.Enqueue((key, Interlocked.Read(ref _lastRead), isRepetition));
            _pendingBytes += OverheadBytes + (key?.Length ?? 0);
        }
        own.Post();
    }

    private bool TryTake(long answeredCount, out byte[]? key)
    {
        lock (_pending)
        {
            key = null;
            if (!_pending.TryPeek(out var next) || next.AfterRequest > answeredCount)
                return false;
            key = _pending.Dequeue().Key;
            if (key is null && !next.IsRepetition)
                Interlocked.Exchange(ref _repeatFlushAtMs, Environment.TickCount64 + RepeatFlushMs);
            _pendingBytes -= OverheadBytes + (key?.Length ?? 0);
            return true;
        }
    }
}
