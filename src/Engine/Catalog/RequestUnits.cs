using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>The measure of work in which clients share a node. It is counted and not timed, so a rate means the same on
/// every machine and at every load.</summary>
public static class RequestUnits
{
    /// <summary>Includes the replication, which is never delayed.</summary>
    public const int Write = 4;

    internal const int BytesPerUnit = 1024;

    private const int Script = 8;
    private const int ArgumentsPerUnit = 8;

    /// <summary>What is charged when a request starts.</summary>
    public static int Of(CommandSpec? command, RespArguments arguments) =>
        (command is null ? 1 : command.IsScript ? Script : command.IsWrite ? Write : 1)
        * (1 + (arguments.ByteCount / BytesPerUnit) + (arguments.Count / ArgumentsPerUnit));

    /// <summary>What is charged when it has been answered, besides its <see cref="Invocation.CausedUnits"/>.</summary>
    public static int OfReply(int bytes) => bytes / BytesPerUnit;

    /// <summary>Whether a request may cost far more than is charged when it starts.</summary>
    public static bool IsOpenEnded(CommandSpec command, ArgumentList arguments)
    {
        if (command.InnerAt > 0 && arguments.Count > command.InnerAt)
            command = ShardCommands.Table.Resolve(arguments.Slice(command.InnerAt)) ?? command;
        return command.IsScript || command.Name is "exec" or "bitop"
            || (command.Has(CommandFlags.Rewrites) && command.Has(CommandFlags.DenyOutOfMemory))
            || (command.Has(CommandFlags.Metered) && !command.Has(CommandFlags.Fast));
    }
}

/// <summary>Counts the work of a request that neither its arguments nor its reply show.</summary>
internal struct CausedWork
{
    /// <summary>The price of a write covers this much, such as a new page of a collection.</summary>
    private const int FreeBytes = 4096;

    private const int UnitsPerBudget = 32;
    private const int LuaStepsPerUnit = 10_000;
    private const int UnitsMax = 1 << 28;

    private long _units;
    private long _bytes;
    private long _budgets;

    public readonly bool IsEmpty => (_units | _bytes | _budgets) == 0;

    /// <summary>The command has created or enlarged a value by that much.</summary>
    public void AddBytes(long bytes) => _bytes += bytes > FreeBytes ? bytes : 0;

    /// <summary>The command has used up a <see cref="WorkBudget"/>.</summary>
    public void AddBudget() => _budgets++;

    public void AddLuaSteps(long steps) => _units += steps / LuaStepsPerUnit;

    /// <summary>A command of a script costs as much as if a client had sent it.</summary>
    public void AddCall(CommandSpec command, RespArguments arguments, int replyBytes) =>
        _units = (long)Take(arguments) + RequestUnits.Of(command, arguments) + RequestUnits.OfReply(replyBytes);

    /// <summary>Returns the units and starts again. The arguments are already paid for, and earlier commands may have
    /// used most of the first budget.</summary>
    public int Take(RespArguments arguments)
    {
        var units = _units + (UnitsPerBudget * Math.Max(0, _budgets - 1))
            + (RequestUnits.Write * (Math.Max(0, _bytes - arguments.ByteCount) / RequestUnits.BytesPerUnit));
        this = default;
        return (int)Math.Min(units, UnitsMax);
    }
}
