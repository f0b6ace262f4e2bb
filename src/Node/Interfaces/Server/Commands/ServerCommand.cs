using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Executes a command on its connection. It writes one reply and completes the request, now or later.
/// </summary>
internal delegate void ConnectionHandler(ConnectionSession session, ClientRequest request);

/// <summary>The row of a command that the server executes itself.</summary>
internal sealed record ServerCommand(
    string Name, int Arity, CommandFlags Flags, ConnectionHandler Handler, string Summary)
    : CommandSpec(Name, Arity, Flags, Summary)
{
    public const CommandCategories Administration = CommandCategories.Admin | CommandCategories.Dangerous;

    public static CommandSpec Row(
        string name, int arity, CommandFlags flags, ConnectionHandler handler, string summary = "") =>
        new ServerCommand(name, arity, flags, handler, summary);

    /// <summary>A Redis command that always fails with <paramref name="error"/>.</summary>
    public static CommandSpec Unsupported(string name, int arity, CommandFlags flags, string error) =>
        Row(name, arity, flags | CommandFlags.Unsupported, (_, request) => request.Fail(error));
}

/// <summary>All commands of a node: those of the engine and those of the server.</summary>
public static class AllCommands
{
    public static CommandTable Table { get; } = new(
        ShardCommands.Table, ("generic", [.. ScanCommands.All, ClusterScanCommand.Row]),
        ("transactions", TransactionCommands.All),
        ("connection", [.. ConnectionCommands.All, .. ClientCommands.All, .. LoginCommands.All]),
        ("server", [.. ServerCommands.All, .. ConfigCommands.All, .. SlowLogCommands.All]),
        ("server", [.. CommandCommands.All, .. AclCommands.All, .. SyncCommands.All, BuiltInModules.Container]),
        ("server", [.. PersistenceCommands.All, .. MemoryCommands.All]),
        ("cluster", ClusterCommands.All),
        ("scripting", [ScriptCacheCommands.Container, FunctionCommands.Container]),
        ("pubsub", [.. PubSubCommands.All, .. PubSubStateCommands.All]));
}
