using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Requests;

/// <summary>One command on its way from a connection to its reply. Owned and reused by the connection; lent to the
/// router between <see cref="IRequestRouter.Submit"/> and completion, when only the router touches it.</summary>
public sealed class ClientRequest : Invocation
{
    private const int Idle = 0;
    private const int Pending = 1;
    private const int Done = 2;

    /// <summary>A rough charge for a command's header in an entry. Unit: bytes.</summary>
    private const int EncodedOverheadBytes = 16;

    private readonly IRequestOwner _owner;
    private int _state;
    private RequestsInFlight? _inFlight;
    private bool _isLoggedRead;

    public ClientRequest(IRequestOwner owner) => (_owner, Reply.Budget) = (owner, owner.ReplyBudget);

    /// <summary>What the client has called, for the counts; another one may carry it out.</summary>
    internal CommandSpec Called { get; set; } = CommandSpec.None;

    /// <summary>The shard that owns every key of the command.</summary>
    public int ShardId { get; internal set; }

    /// <summary>The slot of the first key, for redirections; -1 when the command is for a shard as a whole.</summary>
    public int Slot { get; internal set; } = -1;

    /// <summary>The client has sent READONLY: a replica may serve its reads.</summary>
    public bool ReadOnlyConnection { get; internal set; }

    /// <summary>The client hears where shards go, and expects no redirect for what was on its way.</summary>
    public bool IsToldOfMoves { get; internal set; }

    /// <summary>The node that serves a forwarded request is to report the next change of its keys.</summary>
    public bool WatchesKeys { get; internal set; }

    /// <summary>CLIENT NO-TOUCH: the request does not protect its keys from eviction.</summary>
    public bool IsNoTouch { get; internal set; }

    /// <summary>The request was served as a copy, which the serving node has counted in its key statistics.</summary>
    public bool WasForwarded { get; internal set; }

    /// <summary>An earlier attempt of this forwarded write has an unknown outcome, so it must not be refused.</summary>
    public bool MayHaveRun { get; internal set; }

    /// <summary>The reply is an error of the node, not the result of executing the command.</summary>
    public bool WasRejected { get; private set; }

    /// <summary>The client has sent ASKING just before.</summary>
    public bool Asking { get; internal set; }

    /// <summary>Its connection has a write under way: a read must not overtake it.</summary>
    public bool FollowsWrite { get; internal set; }

    /// <summary>Its connection has anything under way: it must not overtake that.</summary>
    public bool FollowsAny { get; internal set; }

    /// <summary>Its connection has a read in the log. That read will see the writes ahead of it once they are
    /// committed, so a later read that is served under the lease now could return an older value.</summary>
    internal bool FollowsLoggedRead => FollowsAny && _inFlight is { AnyLoggedRead: true };

    /// <summary>The reply may be large: a value was too large, or too far away, to be read at once.</summary>
    public bool IsSlow { get; internal set; }

    /// <summary>The write has waited for the entries before it, so that its trial sees them.</summary>
    internal bool HasAwaitedLog { get; set; }

    /// <summary>Latency and deadlines count from here. For a client's command, it includes the wait behind the others
    /// that its loop found at the same time. Unit: microseconds of the monotonic clock.</summary>
    public long SubmittedMicros { get; internal set; }

    /// <summary>Its place among the requests that the loop of its shard has accepted.</summary>
    internal long Sequence { get; set; }

    /// <summary>When it was read from its connection; same clock.</summary>
    public long ReceivedMicros { get; internal set; }

    /// <summary>The time that executing it took on this node. Unit: Stopwatch ticks.</summary>
    public long CpuTicks { get; internal set; }

    /// <summary>To be done once a transaction was carried out; its connection does it.</summary>
    internal List<Action>? Afterwards { get; set; }

    /// <summary>About what the command adds to a log entry. Unit: bytes.</summary>
    public int PayloadBytes =>
        Arguments.ByteCount + (int)Arguments.SkippedBytes + (Arguments.Count * 2) + EncodedOverheadBytes;

    /// <summary>Nobody waits for the reply any more.</summary>
    public bool IsAbandoned => _owner.IsGone;

    /// <summary>Must be complete when its handler returns: it is part of a transaction.</summary>
    internal bool IsDetached => _owner == DetachedOwner.Instance;

    public bool IsDone => Volatile.Read(ref _state) == Done;

    /// <summary>Set by its connection: the reply is swallowed (CLIENT REPLY OFF or SKIP).</summary>
    internal bool IsSilent { get; set; }

    /// <summary>Set by its connection: close after this reply (QUIT, protocol errors).</summary>
    internal bool ClosesConnection { get; set; }

    /// <summary>The reply is written: hands the request back.</summary>
    public void Complete()
    {
        if (Reply.IsDropped)
            ReportDroppedReply();
        Reply.Trim();
        // Before the owner may reuse this request: its later reads need not wait for it any more.
        _inFlight?.Leave(IsWrite, _isLoggedRead);
        (_inFlight, _isLoggedRead) = (null, false);
        var replyBytes = Reply.Length;
        if (Interlocked.CompareExchange(ref _state, Done, Pending) != Pending)
            ThrowTwice();
        _owner.OnCompleted(this, replyBytes);
    }

    /// <summary>Replaces whatever was written by an error line, with or without its leading '-', and hands the
    /// request back.</summary>
    public void Fail(string respErrorLine)
    {
        (Script, WasRejected) = (null, true);
        Reply.Clear();
        Reply.WriteError(respErrorLine.StartsWith('-') ? respErrorLine[1..] : respErrorLine);
        Complete();
    }

    /// <summary>Completes the request with the error reply for an unexpected exception.</summary>
    internal void Fail(Exception failure)
    {
        Failure = failure;
        Fail(CommandExecutor.ErrorFor(failure));
    }

    /// <summary>Identifies the connection until the request is complete. Requests with the same origin must be executed
    /// in order, including the internal ones that a command such as FLUSHALL sends to each shard.</summary>
    internal object Origin => (object?)_inFlight ?? _owner;

    /// <summary>For the owner, before it fills the request anew.</summary>
    internal void Prepare(int protocol)
    {
        Reply.Clear();
        Reply.Protocol = protocol;
        Spec = Called = CommandSpec.None;
        IsWrite = false;
        ShardId = 0;
        Slot = -1;
        Asking = IsToldOfMoves = WatchesKeys = IsNoTouch = WasForwarded = MayHaveRun = WasRejected = false;
        Ticket = default;
        FollowsWrite = false;
        FollowsAny = false;
        IsSlow = HasAwaitedLog = Reply.MayOverdraw = false;
        Level = MemoryBytesMax = 0;
        SubmittedMicros = ReceivedMicros = CpuTicks = 0;
        KeysFound = KeysMissed = 0;
        MissedKeys = null;
        Afterwards = null;
        Failure = null;
        IsSilent = false;
        ClosesConnection = false;
        Volatile.Write(ref _state, Pending);
    }

    /// <summary>For the connection, before it hands the request over: in order behind what it has under way.</summary>
    internal void Follow(RequestsInFlight others)
    {
        FollowsWrite = others.AnyWrite;
        FollowsAny = others.Any;
        others.Enter(IsWrite);
        _inFlight = others;
    }

    /// <summary>For the shard, when it has decided to put the request into its log.</summary>
    internal void MarkLogged()
    {
        if (IsWrite || _isLoggedRead)
            return;
        _isLoggedRead = true;
        _inFlight?.AddLoggedRead();
    }

    /// <summary>For the owner, when the reply is on its way.</summary>
    internal void Release()
    {
        Reply.Clear();
        Arguments.Clear();
        Script = null;
        Volatile.Write(ref _state, Idle);
    }

    private void ReportDroppedReply()
    {
        var error = Reply.MayOverdraw
            ? $"SHARDSTORE.APPLIED this write was applied, but the node has no memory for its {Reply.Length} bytes "
                + "of reply; request less data at a time"
            : RespErrorText.NoReplyMemory(Reply, Reply.Length);
        Reply.Clear();
        Reply.WriteError(error);
    }

    [System.Diagnostics.CodeAnalysis.DoesNotReturn]
    private static void ThrowTwice() =>
        throw new InvalidOperationException("A request was completed twice: its reply would reach another client.");
}

/// <summary>Who made a request and waits for it.</summary>
public interface IRequestOwner
{
    /// <summary>The reply is complete. Called on the thread that completed it: must be short and never block. A
    /// connection may already have reused the request by then, so its size is passed along.</summary>
    void OnCompleted(ClientRequest request, int replyBytes);

    /// <summary>True once nobody waits any more; a request not yet executed may then be failed unseen.</summary>
    bool IsGone { get; }

    /// <summary>What the replies count against. An owner that has a budget must clear each reply after its use.
    /// </summary>
    ReplyBudget? ReplyBudget => null;
}

/// <summary>Owner of requests that are complete when their handler returns.</summary>
internal sealed class DetachedOwner : IRequestOwner
{
    public static readonly DetachedOwner Instance = new();

    public bool IsGone => false;

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        // Whoever ran the handler reads the reply next; nobody else waits.
    }
}
