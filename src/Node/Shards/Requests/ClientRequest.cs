using ShardStore.Engine;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Node.Shards.Requests;

/// <summary>One command on its way from a connection to its reply. Owned and reused by the connection; lent to the
/// router between <see cref="IRequestRouter.Submit"/> and completion, when only the router touches it.</summary>
public sealed class ClientRequest : Invocation
{
    /// <summary>The largest command must fit into one message between nodes.</summary>
    public const int BytesMax = 30 << 20;

    private const int Idle = 0;
    private const int Pending = 1;
    private const int Done = 2;

    /// <summary>A rough charge for a command's header in an entry. Unit: bytes.</summary>
    private const int EncodedOverheadBytes = 16;

    /// <summary>This object, its reply's, and the slots that refer to it.</summary>
    private const int OverheadBytes = 448;

    private readonly IRequestOwner _owner;
    private int _state;

    public ClientRequest(IRequestOwner owner) => (_owner, Reply.Budget) = (owner, owner.ReplyBudget);

    /// <summary>What the client has called, for the counts; another one may carry it out.</summary>
    internal CommandSpec Called { get; set; } = CommandSpec.None;

    /// <summary>The shard that owns every key of the command.</summary>
    public int ShardId { get; internal set; }

    /// <summary>The slot of the first key, for redirections; -1 when the command is for a shard as a whole.</summary>
    public int Slot { get; internal set; } = -1;

    /// <summary>The client has sent READONLY: a replica may serve its reads.</summary>
    public bool ReadOnlyConnection { get; internal set; }

    /// <summary>If its shard has just moved, the request is forwarded instead of being redirected. A client that is
    /// notified of moves expects that, and one that sends FLUSHALL or SCAN to each node would miss the shard.</summary>
    public bool FollowsMoves { get; internal set; }

    /// <summary>The node that serves a forwarded request is to report the next change of its keys.</summary>
    public bool WatchesKeys { get; internal set; }

    /// <summary>CLIENT NO-TOUCH: the request does not protect its keys from eviction.</summary>
    public bool IsNoTouch { get; internal set; }

    /// <summary>The request was served as a copy, which the serving node has counted in its key statistics.</summary>
    public bool WasForwarded { get; internal set; }

    /// <summary>An earlier attempt of this forwarded write has an unknown outcome, so it must not be refused.</summary>
    public bool MayHaveRun { get; internal set; }

    public RequestOutcome Outcome { get; internal set; } = RequestOutcome.Answered;

    /// <summary>The request has failed, or its command has returned an error.</summary>
    public bool IsError => Outcome != RequestOutcome.Answered || Reply.Written is [(byte)'-', ..];

    /// <summary>The client has sent ASKING just before.</summary>
    public bool Asking { get; internal set; }

    /// <summary>The reply may be large: a value was too large, or too far away, to be read at once.</summary>
    public bool IsSlow { get; internal set; }

    /// <summary>The write has waited for the entries before it, so that its trial sees them.</summary>
    internal bool HasAwaitedLog { get; set; }

    internal bool HasAwaitedLock { get; set; }

    /// <summary>Latency and deadlines count from here. For a client's command, it includes the wait behind the others
    /// that its loop found at the same time. Unit: microseconds of the monotonic clock.</summary>
    public long SubmittedMicros { get; internal set; }

    /// <summary>The request may run in a transaction across shards.</summary>
    internal bool MayCrossShards { get; set; }

    /// <summary>The request needs such a transaction.</summary>
    internal bool IsCrossShard { get; set; }

    /// <summary>A transaction that it shared with other requests was refused.</summary>
    internal bool RunsAlone { get; set; }

    /// <summary>Null if the request need not keep any order.</summary>
    internal RequestSource? Source { get; set; }

    /// <summary>Receives the next completion instead of the owner, because it may have to repeat the request.</summary>
    internal Action? OnAttemptEnded { get; set; }

    internal ShardQueue? Queue { get; set; }

    /// <summary>The next request in its queue.</summary>
    internal ClientRequest? Behind { get; set; }

    internal bool IsStarted { get; set; }

    internal ulong ArrivalTurn { get; set; }

    /// <summary>The shard has checked whether its keys are on disk.</summary>
    internal bool IsExamined { get; set; }

    /// <summary>The read must follow the entries in the log, or an entry has to record its time.</summary>
    internal bool NeedsLog { get; set; }

    /// <summary>
    /// The index that a follower must have applied to answer the read on the connection's loop. With 0, only a leader
    /// may do that.
    /// </summary>
    internal ulong ReadIndex { get; set; }

    /// <summary>When it was read from its connection; same clock.</summary>
    public long ReceivedMicros { get; internal set; }

    /// <summary>The time that executing it took on this node. Unit: Stopwatch ticks.</summary>
    public long CpuTicks { get; internal set; }

    /// <summary>To be done once a transaction was carried out; its connection does it.</summary>
    internal List<Action>? Afterwards { get; set; }

    /// <summary>About what the command adds to a log entry. Unit: bytes.</summary>
    public int PayloadBytes =>
        Arguments.ByteCount + (int)Arguments.SkippedBytes + (Arguments.Count * 2) + EncodedOverheadBytes;

    internal long MemoryBytes => OverheadBytes + Arguments.MemoryBytes + Reply.Capacity;

    /// <summary>What its connection has last counted for it.</summary>
    internal long CountedBytes { get; set; }

    internal string SizeRefusal => $"ERR command of {PayloadBytes} bytes exceeds the limit of {BytesMax}";

    /// <summary>Nobody waits for the reply any more.</summary>
    public bool IsAbandoned => OnAttemptEnded is null && _owner.IsGone;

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
        Queue?.Remove(this);
        Source?.OnCompleted();
        Source = null;
        if (OnAttemptEnded is { } attemptEnded)
        {
            OnAttemptEnded = null;
            attemptEnded();
            return;
        }
        var replyBytes = Reply.Length;
        Invariant.Check(Interlocked.Exchange(ref _state, Done) == Pending, "a request completes exactly once");
        _owner.OnCompleted(this, replyBytes);
    }

    /// <summary>Completes the request without a reply.</summary>
    public void Fail(RequestOutcome outcome)
    {
        Outcome = outcome;
        Reply.Clear();
        Complete();
    }

    /// <summary>Completes the request with the error reply for an unexpected exception.</summary>
    internal void Fail(Exception failure)
    {
        Failure = failure;
        Fail(CommandExecutor.ErrorFor(failure));
    }

    /// <summary>Gives a request that has failed its error reply, before it is sent to a client or another node.
    /// </summary>
    internal void WriteOutcome(bool isStandalone = false, bool isSecure = false)
    {
        if (Outcome == RequestOutcome.Answered || Outcome == RequestOutcome.Skipped)
            return;
        Reply.Clear();
        Reply.WriteError(Outcome.ErrorText(isStandalone, isSecure));
    }

    /// <summary>Creates an internal request that does some or all of this one's work.</summary>
    internal ClientRequest NewPart(IRequestOwner owner, CommandSpec spec, ArgumentList arguments)
    {
        var part = new ClientRequest(owner);
        part.Prepare(Reply.Protocol);
        part.Arguments.AddAll(arguments);
        (part.Spec, part.IsWrite, part.Level) = (spec, spec.IsWrite, Level);
        (part.WatchesKeys, part.IsNoTouch, part.Database, part.Writer) = (WatchesKeys, IsNoTouch, Database, Writer);
        (part.SubmittedMicros, part.ReceivedMicros) = (SubmittedMicros, ReceivedMicros);
        return part;
    }

    internal void TakeResultOf(ClientRequest part)
    {
        Reply.MoveFrom(part.Reply);
        (Outcome, Failure, WasForwarded) = (part.Outcome, part.Failure, part.WasForwarded);
        (KeysFound, KeysMissed) = (part.KeysFound, part.KeysMissed);
    }

    /// <summary>For the owner of a complete request. The other reply must have the same budget.</summary>
    internal void ReplaceReply(RespWriter other)
    {
        Reply.MoveFrom(other);
        Reply.MayOverdraw = other.MayOverdraw;
        if (Reply.IsDropped)
            ReportDroppedReply();
    }

    /// <summary>For the owner, before it fills the request anew.</summary>
    internal void Prepare(int protocol)
    {
        Reply.Clear();
        Reply.Protocol = protocol;
        Spec = Called = CommandSpec.None;
        IsWrite = false;
        ShardId = 0;
        Slot = -1;
        Asking = FollowsMoves = WatchesKeys = IsNoTouch = WasForwarded = MayHaveRun = false;
        MayCrossShards = IsCrossShard = RunsAlone = false;
        Ticket = default;
        Outcome = RequestOutcome.Answered;
        IsSlow = HasAwaitedLock = HasAwaitedLog = Reply.MayOverdraw = false;
        Level = MemoryBytesMax = Database = 0;
        SubmittedMicros = ReceivedMicros = CpuTicks = Writer = 0;
        KeysFound = KeysMissed = 0;
        MissedKeys = null;
        Afterwards = null;
        Failure = null;
        IsSilent = false;
        ClosesConnection = false;
        Volatile.Write(ref _state, Pending);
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

    public void OnCompleted(ClientRequest request, int replyBytes) => request.WriteOutcome();
}
