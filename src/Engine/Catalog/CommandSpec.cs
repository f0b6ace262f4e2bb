using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Where a command is executed.</summary>
public enum CommandScope
{
    /// <summary>On the connection, without access to a shard.</summary>
    Connection,

    /// <summary>On the shard that owns the keys.</summary>
    Shard,

    /// <summary>On every shard that the node leads. The replies are merged.</summary>
    Node,
}

/// <summary>One row of the command table. Routing, access control and the replies of COMMAND are all derived from it.
/// </summary>
/// <param name="Name">In lower case. A subcommand is named "container|sub".</param>
/// <param name="Arity">The number of arguments, including the name. A negative number is a minimum.</param>
/// <param name="Flags">Its properties.</param>
/// <param name="Summary">One line for COMMAND DOCS.</param>
public record CommandSpec(string Name, int Arity, CommandFlags Flags, string Summary = "")
{
    public static readonly CommandSpec None = new("", 0, CommandFlags.None);

    public KeySpec[] Keys
    {
        get;
        init => (field, HasSingleKey) = (value, value is [{ Index: 1, Last: 0, IsFixed: true }]);
    } = [];

    /// <summary>The handler of a command that reads its keys and nothing else. It may run on any event loop.</summary>
    public Action<ReadContext, ArgumentList>? OnKeys { get; init; }

    /// <summary>The handler of a command that writes, or that reads the shard as a whole.</summary>
    public Action<ShardContext, ArgumentList>? OnShard { get; init; }

    public CommandSpec[] Subcommands { get; init; } = [];

    /// <summary>For a command that wraps another one, the index at which that one begins.</summary>
    public int InnerAt { get; init; }

    /// <summary>The first <see cref="CommandLevel"/> at which a log may contain the command. This applies to reads
    /// too, because transactions carry them into the log.</summary>
    public int Level { get; init; }

    /// <summary>The table fills in the group of the row's family, unless the row names another.</summary>
    public string Group { get; init; } = "";

    /// <summary>The ACL categories. The table adds those that follow from the flags and the group.</summary>
    public CommandCategories Categories { get; init; }

    /// <summary>The position in the table, for counters and bit sets. It differs between releases.</summary>
    public int Ordinal { get; internal init; }

    public CommandScope Scope => Has(CommandFlags.AllShards) ? CommandScope.Node
        : RunsOnShard ? CommandScope.Shard : CommandScope.Connection;

    public bool RunsOnShard => OnKeys is not null || OnShard is not null;
    public bool ReadsKeysOnly => OnKeys is not null;
    public bool IsListed => !Has(CommandFlags.Internal | CommandFlags.Unsupported);
    public bool IsWrite => Has(CommandFlags.Write);
    public bool IsScript => Has(CommandFlags.Script);

    /// <summary>The first argument is the only key.</summary>
    public bool HasSingleKey { get; private init; }

    public static CommandSpec Help(string container) =>
        new(container + "|help", 2, CommandFlags.Loading | CommandFlags.Stale) { Group = "server" };

    public bool Has(CommandFlags flag) => (Flags & flag) != 0;

    public bool TakesCount(int count) => Arity >= 0 ? count == Arity : count >= -Arity;

    public KeyEnumerator KeysOf(ArgumentList arguments) => new(Keys, arguments);
}
