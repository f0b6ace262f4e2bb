using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>The commands that run on a shard. Only these can appear in a log entry.</summary>
public static class ShardCommands
{
    /// <summary>The longest key that a store accepts.</summary>
    public const int KeyBytesMax = 65_535;

    /// <summary>The longest element of a collection.</summary>
    public const int ElementBytesMax = Collection.ElementBytesMax;

    /// <summary>The latest expiry time of a hash field. Unit: Unix milliseconds.</summary>
    public const long FieldExpireAtMsMax = FieldExpiryCommands.ExpireAtMsMax;

    /// <summary>The newest release of Redis whose core commands and reply fields are implemented.</summary>
    public static Version RedisVersion { get; } = new(8, 0, 5);

    public static CommandTable Table { get; } = new(
        extended: null, ("string", StringCommands.All), ("string", RangeCommands.All), ("string", CounterCommands.All),
        ("string", VersionCommands.All),
        ("string", [.. ConditionalCommands.All, BoundedIncrement.Row]),
        ("bitmap", BitCommands.All), ("generic", DumpCommands.All), ("generic", BulkCommands.All),
        ("generic", ExpiryCommands.All), ("generic", KeyspaceCommands.All), ("generic", WholeShardCommands.All),
        ("generic", SnapshotCommands.All),
        ("generic", OnceCommand.All), ("transactions", [ExecCommand.Row, .. TransactionStep.All]),
        ("scripting", EvalCommands.All), ("scripting", EffectsCommand.All),
        ("hash", HashCommands.All), ("hash", FieldExpiryCommands.All),
        ("hash", FieldAccessCommands.All), ("set", SetCommands.All),
        ("list", QueueCommands.All), ("list", ListCommands.All), ("generic", SortCommand.All),
        ("sorted-set", SortedSetCommands.All), ("sorted-set", SortedRangeCommands.All),
        ("sorted-set", SortedAlgebraCommands.All),
        ("list", BlockingPops.OfLists), ("sorted-set", BlockingPops.OfSortedSets), ("stream", StreamCommands.All),
        ("stream", StreamReadCommands.All), ("stream", PendingCommands.All), ("stream", ClaimCommands.All),
        ("stream", [.. EntryDeletionCommands.All, ReleaseCommand.Row, StreamProducers.Row]),
        ("stream", [GroupCommands.Row, StreamReports.Row]), ("hyperloglog", HyperLogLogCommands.All),
        ("geo", GeoCommands.All), ("geo", GeoSearchCommands.All),
        ("json", [.. JsonReadCommands.All, .. JsonInspectCommands.All]),
        ("json", [.. JsonWriteCommands.All, .. JsonArrayCommands.All, .. JsonScalarCommands.All]),
        ("bf", [.. BloomCommands.All, .. BloomReports.All, .. BloomChunkCommands.All]),
        ("generic", [EvictCommand.Row, .. Deliveries.All, .. DatabaseCommands.All]),
        ("generic", [StoredReplies.Row, SeparatorCommand.Row]),
        ("generic", [.. OutboxCommands.All, .. ChangeDestination.All]));

    public static string KeyTooLong(int bytes) =>
        $"ERR key is too long: {bytes} bytes; at most {KeyBytesMax} are allowed";

    /// <summary>Whether a write may increase the stored data. Only such writes are rejected when the memory or the disk
    /// is full, because deletes are how an operator makes room.</summary>
    public static bool MayGrow(CommandSpec? spec, ArgumentList arguments) => spec switch
    {
        null or { Name: DatabaseCommands.SelectName or ChangeDestination.TouchName } => false,
        TransactionStep step => step.Kind == StepKind.Prepare && Claim.Of(arguments).MayGrow,
        { InnerAt: > 0 } => MayGrow(arguments.Slice(spec.InnerAt)),
        { Name: ExecCommand.Name } => ExecCommand.Any(arguments, MayGrow),
        _ when arguments[0].SequenceEqual(Deliveries.ConfirmName) => false,
        _ => spec.Has(CommandFlags.DenyOutOfMemory | CommandFlags.Internal),
    };

    /// <summary>Whether a validated command or transaction deletes all keys.</summary>
    public static bool MayFlush(CommandSpec spec, ArgumentList arguments) => spec.Name == ExecCommand.Name
        ? ExecCommand.Any(arguments, static command => MayFlush(Table.Resolve(command)!, command))
        : spec is { Scope: CommandScope.Node, IsWrite: true };

    /// <summary>Whether a command, which has been validated, uses only keys of a range.</summary>
    public static bool StaysIn(ShardRange range, ArgumentList arguments)
    {
        var spec = Table.Unwrap(Table.Resolve(arguments)!, ref arguments);
        if (spec is null || spec.Name == ExecCommand.Name)
            return spec is null || ExecCommand.StaysIn(range, arguments);
        foreach (var (index, _) in spec.KeysOf(arguments))
        {
            if (!range.Holds(HashSlot.Of(arguments[index])))
                return false;
        }
        return spec.Scope != CommandScope.Node || range is { FirstSlot: 0, LastSlot: HashSlot.Count - 1 };
    }

    /// <summary>Visits the keys of a validated command, or those of all commands of a transaction.</summary>
    public static void VisitKeys<TState>(
        CommandSpec spec, ArgumentList arguments, TState state, Action<TState, CommandSpec, ReadOnlySpan<byte>> visit)
    {
        if (spec.Name == ExecCommand.Name)
        {
            foreach (var command in new ExecCommand.Queued(arguments))
                VisitKeys(Table.Resolve(command)!, command, state, visit);
        }
        else if (Table.Unwrap(spec, ref arguments) is { } inner)
        {
            foreach (var (index, _) in inner.KeysOf(arguments))
                visit(state, inner, arguments[index]);
        }
    }

    private static bool MayGrow(ArgumentList arguments) => MayGrow(Table.Resolve(arguments), arguments);
}
