using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The databases that must not grow. Only a leader or a coordinator asks, before a write is logged, so the
/// replicas need not agree on it. Immutable.</summary>
/// <param name="refusals">For each database, null or the error. Those that share a quota have the same error.</param>
public sealed class FullDatabases(string?[] refusals)
{
    public static FullDatabases None { get; } = new(new string?[Databases.CountMax]);

    /// <summary>Returns the error if a validated command or transaction may add data to a full database. The commands
    /// that a script calls must be passed one by one.</summary>
    public string? RefusalOf(CommandSpec spec, ArgumentList arguments, int database)
    {
        if (this == None || ShardCommands.Table.Unwrap(spec, ref arguments) is not { } command)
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
            _ => command.Has(CommandFlags.DenyOutOfMemory) ? refusals[last] : null,
        };
    }

    private string? RefusalOfTransfer(int from, int to) => refusals[to] == refusals[from] ? null : refusals[to];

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
