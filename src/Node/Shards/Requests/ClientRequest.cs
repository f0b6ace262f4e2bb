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

    private const int QuickBytesMax = 16 << 10;

    private const int Idle = 0;
    private const int Pending = 1;
    private const int Done = 2;

    /// <summary>A rough charge for a command's header in an entry. Unit: bytes.</summary>
    private const int EncodedOverheadBytes = 16;

    /// <summary>This object, its reply's, and the slots that refer to it.</summary>
    private const int OverheadBytes = 448;

    // These are fields, so that each stage can change its part in place.
    internal RequestOptions Options;
    internal ConnectionState Connection;
    internal ForwardingState Forwarding;
    internal QueueState Queued;

    private readonly IRequestOwner _owner;
    private int _state;

    public ClientRequest(IRequestOwner owner) => (_owner, Reply.Budget) = (owner, owner.ReplyBudget);

    /// <summary>The shard that owns every key of the command.</summary>
    public int ShardId { get; internal set; }

    /// <summary>The slot of the first key, for redirections; -1 when the command is for a shard as a whole.</summary>
    public int Slot { get; internal set; } = -1;

    public RequestOutcome Outcome { get; internal set; } = RequestOutcome.Answered;

    /// <summary>The request has failed, or its command has returned an error.</summary>
    public bool IsError => Outcome != RequestOutcome.Answered || Reply.Written is [(byte)'-', ..];

    /// <summary>The reply may be large: a value was too large, or too far away, to be read at once.</summary>
    public bool IsSlow { get; internal set; }

    /// <summary>Latency and deadlines count from here. For a client's command, it includes the wait behind the others
    /// that its loop found at the same time. Unit: microseconds of the monotonic clock.</summary>
    public long SubmittedMicros { get; internal set; }

    /// <summary>Null if the request need not keep any order.</summary>
    internal RequestSource? Source { get; set; }

    /// <summary>The time that executing it took on this node. Unit: Stopwatch ticks.</summary>
    public long CpuTicks { get; internal set; }

    /// <summary>About what the command adds to a log entry. Unit: bytes.</summary>
    public int PayloadBytes =>
        Arguments.ByteCount + (int)Arguments.SkippedBytes + (Arguments.Count * 2) + EncodedOverheadBytes;

    internal long MemoryBytes => OverheadBytes + Arguments.MemoryBytes + Reply.Capacity;

    /// <summary>What its connection has last counted for it.</summary>
    internal long CountedBytes { get; set; }

    /// <summary>Checking its keys against the locks may use up a turn, so it needs time left only before that check.
    /// It would otherwise repeat the check in every turn, and never start.</summary>
    internal bool MayFillTurn => Arguments.ByteCount > QuickBytesMax && (!IsWrite || Script is not null);

    internal string SizeRefusal => $"ERR command of {PayloadBytes} bytes exceeds the limit of {BytesMax}";

    /// <summary>Nobody waits for the reply any more.</summary>
    public bool IsAbandoned => Forwarding.OnAttemptEnded is null && _owner.IsGone;

    /// <summary>Must be complete when its handler returns: it is part of a transaction.</summary>
    internal bool IsDetached => _owner == DetachedOwner.Instance;

    public bool IsDone => Volatile.Read(ref _state) == Done;

    /// <summary>The reply is written: hands the request back.</summary>
    public void Complete()
    {
        if (Reply.IsDropped)
            ReportDroppedReply();
        Reply.Trim();
        Queued.Queue?.Remove(this);
        Source?.OnCompleted();
        var tryDelay = Queued.TryDelay;
        (Source, Queued.TryDelay) = (null, null);
        if (Forwarding.OnAttemptEnded is { } attemptEnded)
        {
            Forwarding.OnAttemptEnded = null;
            attemptEnded();
            return;
        }
        if (tryDelay?.Invoke(this) == true)
            return;
        Connection.OnCompleting?.Invoke(this);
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

    /// <summary>Undoes a read whose reply does not count.</summary>
    internal void DiscardReply()
    {
        Reply.Clear();
        (Failure, ChangedVersion) = (null, UnknownVersion);
    }

    /// <summary>Whether a read may be confirmed after it has its reply.</summary>
    internal bool MayAwaitQuorum(ReadProof proof) =>
        proof == ReadProof.Deferred && Features.QuorumReads.IsEnabledAt(Level);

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
        part.Options = new RequestOptions { WatchesKeys = Options.WatchesKeys, IsNoTouch = Options.IsNoTouch };
        (part.Database, part.Writer) = (Database, Writer);
        (part.SubmittedMicros, part.Connection.ReceivedMicros) = (SubmittedMicros, Connection.ReceivedMicros);
        return part;
    }

    internal void TakeResultOf(ClientRequest part)
    {
        Reply.MoveFrom(part.Reply);
        (Outcome, Failure, Forwarding.WasForwarded) = (part.Outcome, part.Failure, part.Forwarding.WasForwarded);
        (KeysFound, KeysMissed, CausedUnits) = (part.KeysFound, part.KeysMissed, part.CausedUnits);
    }

    /// <summary>For the owner of a complete request. The other reply must have the same budget.</summary>
    internal void ReplaceReply(RespWriter other)
    {
        Reply.MoveFrom(other);
        Reply.MayOverdraw = other.MayOverdraw;
        if (Reply.IsDropped)
            ReportDroppedReply();
    }

    /// <summary>For the owner, before it fills the request again.</summary>
    internal void Prepare(int protocol)
    {
        Invariant.Check(
            Queued.Queue is null && Forwarding.OnAttemptEnded is null, "a request is not reused during an attempt");
        Reset(protocol);
        (Options, Forwarding, Queued) = (default, default, default);
        Connection = new ConnectionState { Called = CommandSpec.None };
        (ShardId, Slot, Outcome, IsSlow) = (0, -1, RequestOutcome.Answered, false);
        SubmittedMicros = CpuTicks = 0;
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
