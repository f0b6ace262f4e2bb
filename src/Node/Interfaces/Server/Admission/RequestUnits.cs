using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Admission;

/// <summary>The measure of work in which clients share a node. It depends only on a request and its reply, so a rate
/// means the same on every machine and at every load.</summary>
internal static class RequestUnits
{
    /// <summary>Includes the replication, which is never delayed.</summary>
    public const int Write = 4;

    private const int Script = 8;
    private const int BytesPerUnit = 1024;
    private const int ArgumentsPerUnit = 8;

    /// <summary>What is charged when a request starts.</summary>
    public static int Of(CommandSpec? command, RespArguments arguments) =>
        (command is null ? 1 : command.IsScript ? Script : command.IsWrite ? Write : 1)
        * (1 + (arguments.ByteCount / BytesPerUnit) + (arguments.Count / ArgumentsPerUnit));

    /// <summary>What is charged in addition when it has been answered.</summary>
    public static int OfReply(int bytes) => bytes / BytesPerUnit;
}
