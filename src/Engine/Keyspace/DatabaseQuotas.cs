using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The limit on the size of a tenant's databases. Any thread may use it.</summary>
public interface IStorageQuota
{
    /// <summary>The error for writes that may add data, or null while there is room.</summary>
    string? Refusal { get; }

    /// <summary>A write that adds less than this beyond its arguments need not be measured.</summary>
    long MeasuredBytesMin { get; }

    /// <summary>Returns the error if there is no room for a write, after earlier ones that are not stored yet.
    /// </summary>
    string? RefusalOfGrowth(long bytes, long earlierBytes);
}

/// <summary>The storage quotas of all databases. Only a leader or a coordinator asks, before a write is logged, so the
/// replicas need not agree on them. Immutable.</summary>
/// <param name="quotas">For each database, null or the quota, which several may share.</param>
public sealed class DatabaseQuotas(IStorageQuota?[] quotas)
{
    public static DatabaseQuotas None { get; } = new(new IStorageQuota?[Databases.CountMax]);

    public bool HasFull { get; } = Array.Exists(quotas, static quota => quota?.Refusal is not null);

    internal long MeasuredBytesMin { get; } = quotas.Min(static quota => quota?.MeasuredBytesMin) ?? long.MaxValue;

    internal IStorageQuota? this[int database] => quotas[database];

    /// <summary>Returns the error for a request that is refused without being run.</summary>
    public string? RefusalOf(Invocation request) =>
        HasFull && !MayFreeSpace(request) ? RefusalOf(request.Spec, request.Arguments.List, request.Database) : null;

    /// <summary>Whether only a <see cref="WriteTrial"/> can show that a write keeps to the quotas.</summary>
    public bool NeedsTrial(Invocation write, WriteSize size)
    {
        var mayLeaveDatabase = write.Spec.InnerAt > 0 || write.Spec.Name is ExecCommand.Name or "move"
            || (write.Spec.Name == "copy" && write.Arguments.Count > 4);
        return size.GrowthBytes >= (mayLeaveDatabase ? MeasuredBytesMin : quotas[write.Database]?.MeasuredBytesMin)
            || RefusalOf(write.Spec, write.Arguments.List, write.Database) is not null;
    }

    /// <summary>Returns the error if a validated command or transaction may add data to a full database. The commands
    /// that a script calls must be passed one by one.</summary>
    internal string? RefusalOf(CommandSpec spec, ArgumentList arguments, int database)
    {
        if (!HasFull || ShardCommands.Table.Unwrap(spec, ref arguments) is not { } command)
            return null;
        if (command.Name == ExecCommand.Name)
            return RefusalOfTransaction(arguments, database);
        var (first, last) = (-1, database);
        foreach (var (_, named) in new NamedDatabases(command, arguments))
            (first, last) = (first < 0 ? named : first, named);
        return command.Name switch
        {
            "move" => RefusalOfTransfer(database, last),
            "swapdb" => first < 0 ? null : RefusalOfTransfer(first, last) ?? RefusalOfTransfer(last, first),
            _ => command.Has(CommandFlags.DenyOutOfMemory) ? quotas[last]?.Refusal : null,
        };
    }

    /// <summary>What SWAPDB brings in cannot be measured on a write buffer.</summary>
    private static bool MayFreeSpace(Invocation request) => request.Spec.Name == ExecCommand.Name
        && ExecCommand.Any(request.Arguments.List, static command => ShardCommands.Table.Resolve(command) is { } spec
            && (spec.IsWrite || spec.IsScript) && !spec.Has(CommandFlags.DenyOutOfMemory))
        && !ExecCommand.Any(request.Arguments.List, static command => Token.Is(command[0], "SWAPDB"u8));

    private string? RefusalOfTransfer(int from, int to) => quotas[to] == quotas[from] ? null : quotas[to]?.Refusal;

    private string? RefusalOfTransaction(ArgumentList arguments, int database)
    {
        foreach (var command in new ExecCommand.Queued(arguments))
        {
            var spec = ShardCommands.Table.Resolve(command)!;
            if (spec.Name == DatabaseCommands.SelectName)
                database = DatabaseCommands.Parse(command[1]);
            else if (RefusalOf(spec, command, database) is { } refusal)
                return refusal;
        }
        return null;
    }
}
