using System.Buffers;
using System.Text;
using ShardStore.Resp;

namespace ShardStore.Engine;

public enum StepKind
{
    /// <summary>Returns records, and reserves their keys if the claim has an owner.</summary>
    Fetch,

    /// <summary>Confirms that the records are unchanged, and ends the reservation.</summary>
    Check,

    /// <summary>Stores an <see cref="Intent"/>, or a part of it, if the records are unchanged.</summary>
    Prepare,

    /// <summary>Applies an intent. At the home shard, this decides the transaction.</summary>
    Commit,

    /// <summary>Drops an intent, unless the transaction has been committed.</summary>
    Abort,

    /// <summary>Deletes the home's decision after all participants have committed.</summary>
    Forget,
}

/// <summary>An internal command of a transaction across shards. It is addressed to a shard and never to its successors.
/// Steps and their replies carry the sender's time, and a step is never logged with an earlier one. The logs of all
/// shards up to any time therefore contain the causes of each step that they contain.
/// <code>fetch, check, prepare: claim details intent key*
/// commit, abort, forget: id time
/// reply, except to a fetch: 2 * time + is-yes</code></summary>
public sealed record TransactionStep : CommandSpec
{
    public const int FirstKey = 4;

    private TransactionStep(StepKind kind, Action<ShardContext, ArgumentList> handler) : base(
        "shardstore." + kind.ToString().ToLowerInvariant(), kind <= StepKind.Prepare ? -FirstKey : 3,
        CommandFlags.Internal | CommandFlags.Metered
        | (kind < StepKind.Prepare ? CommandFlags.ReadOnly : CommandFlags.Write))
    {
        (Kind, OnShard, Level) = (kind, handler, Features.Transactions.Level);
        Keys = kind <= StepKind.Prepare ? [KeySpec.KeysFrom(FirstKey, KeyPermissions.All)] : [];
    }

    public static ReadOnlySpan<byte> No => ":0\r\n"u8;

    /// <summary>The shard has been sealed, which happens only when it has no intents and no decisions.</summary>
    public static ReadOnlySpan<byte> Gone => ":-1\r\n"u8;

    /// <summary>The reply of a script that had no effect because it needs other shards. It is not valid RESP, so no
    /// script can return it.</summary>
    public static ReadOnlySpan<byte> Promoted => "?promoted"u8;

    public StepKind Kind { get; }

    internal static CommandSpec[] All { get; } =
    [
        new TransactionStep(StepKind.Fetch, FetchCommand.Run),
        new TransactionStep(StepKind.Check, (c, a) => Reply(c, ReadValidation.Holds(c, a, locks: false))),
        new TransactionStep(StepKind.Prepare, (c, a) => Reply(c, c.Intents!.Prepare(c, a))),
        ById(StepKind.Commit, (context, id) => context.Intents!.Commit(context.Keys, id)),
        ById(StepKind.Abort, (context, id) => context.Intents!.Abort(context.Keys, id)),
        ById(StepKind.Forget, (context, id) => context.Intents!.Forget(context.Keys, id)),
    ];

    /// <summary>Turns an empty request into a step, whose other arguments must follow.</summary>
    public static void Begin(Invocation request, StepKind kind)
    {
        request.Arguments.Add(Encoding.ASCII.GetBytes(All[(int)kind].Name));
        request.Spec = ShardCommands.Table.Find(request.Arguments[0])!;
        (request.IsWrite, request.Level) = (request.Spec.IsWrite, request.Spec.Level);
    }

    /// <summary>Yes means that the records are unchanged, or that the transaction is committed.</summary>
    public static (bool IsYes, long TimeMs) ReadReply(ReadOnlySpan<byte> reply)
    {
        var number = reply is [(byte)':', not (byte)'-', ..] ? Token.Integer(reply[1..^2]) : 0;
        return (number % 2 == 1, number / 2);
    }

    /// <summary>Whether the step waits for a lock. Otherwise, it is answered with <see cref="No"/>.</summary>
    public bool MayWait(ArgumentList step) => Kind < StepKind.Prepare && Claim.Of(step).HeldId == 0;

    public long SentAtMs(ArgumentList step) =>
        Kind <= StepKind.Prepare ? Claim.Of(step).TimeMs : Token.Integer(step[2]);

    private static TransactionStep ById(StepKind kind, Func<ShardContext, long, bool> run) =>
        new(kind, (context, arguments) => Reply(context, run(context, Token.Integer(arguments[1]))));

    private static void Reply(ShardContext context, bool isYes) =>
        context.Reply.WriteInteger((2 * context.NowMs) + (isYes ? 1 : 0));
}

/// <summary>What the leader of a shard must know about a step before it runs.</summary>
/// <param name="Owner">Identifies a batch across its attempts, and is lower for an older one. 0 reserves nothing.
/// </param>
/// <param name="HoldMs">How long the shard waits for the next step before it suspects the coordinator.</param>
/// <param name="TimeMs">The time at which the batch was executed.</param>
/// <param name="HasAllKeys">The batch lists, counts or deletes all keys.</param>
/// <param name="MayGrow">The batch must be refused if the memory or the disk is full.</param>
public readonly record struct Claim(long Owner, int HoldMs, long TimeMs, bool HasAllKeys, bool MayGrow)
{
    /// <summary>Each conflict doubles the time.</summary>
    public const int FirstHoldMs = 1_000;

    /// <summary>The id of the attempt if it already has an intent in any shard, and otherwise 0. Such a step passes
    /// that intent, and fails instead of waiting for another, because waiting could deadlock.</summary>
    public long HeldId { get; init; }

    /// <summary>Numbers the prepare steps of an intent that takes several, from 1. It is 0 for a single step.</summary>
    public int Part { get; init; }

    public bool IsLastPart { get; init; }

    public static Claim Of(ArgumentList step)
    {
        var fields = new FieldReader(step[1]);
        var claim = new Claim(fields.Number(), (int)fields.Number(), fields.Number(), fields.Flag(), fields.Flag());
        return !fields.HasMore ? claim
            : claim with { HeldId = fields.Number(), Part = (int)fields.Number(), IsLastPart = fields.Flag() };
    }

    internal void WriteTo(IBufferWriter<byte> fields)
    {
        fields.Number(Owner);
        fields.Number(HoldMs);
        fields.Number(TimeMs);
        fields.Flag(HasAllKeys);
        fields.Flag(MayGrow);
        if (HeldId == 0 && Part == 0)
            return;
        fields.Number(HeldId);
        fields.Number(Part);
        fields.Flag(IsLastPart);
    }
}
