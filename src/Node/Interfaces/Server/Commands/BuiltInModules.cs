using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Reports JSON and Bloom filters under the names of their Redis modules, which libraries look for before they
/// use the commands.</summary>
internal static class BuiltInModules
{
    /// <summary>2.8.0, the release of both modules whose replies the commands follow.</summary>
    private const int Release = 20800;

    private static readonly string[] s_names = ["ReJSON", "bf"];

    public static CommandSpec Container => new("module", -2, CommandFlags.None, "List the built-in modules")
    {
        Subcommands =
        [
            ServerCommand.Row("module|list", 2, CommandFlags.Admin | CommandFlags.NoScript, List),
            CommandSpec.Help("module"),
        ],
    };

    public static IEnumerable<string> ReportLines() => s_names
        .Select(name => $"module:name={name},ver={Release},api=1,filters=0,usedby=[],using=[],options=[]");

    public static bool Has(ReadOnlySpan<byte> module, CommandSpec command) =>
        Token.Is(module, "ReJSON"u8) ? command.Group == "json" : Token.Is(module, "bf"u8) && command.Group == "bf";

    private static void List(ConnectionSession session, ClientRequest request)
    {
        WriteList(request.Reply);
        request.Complete();
    }

    public static void WriteList(RespWriter reply)
    {
        reply.WriteArrayHeader(s_names.Length);
        foreach (var name in s_names)
        {
            reply.WriteMapHeader(4);
            reply.WriteBulk("name"u8);
            reply.WriteBulk(name);
            reply.WriteBulk("ver"u8);
            reply.WriteInteger(Release);
            reply.WriteBulk("path"u8);
            reply.WriteBulk(""u8);
            reply.WriteBulk("args"u8);
            reply.WriteArrayHeader(0);
        }
    }
}
