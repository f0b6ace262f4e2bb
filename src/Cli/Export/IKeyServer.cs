using ShardStore.Client;
using ShardStore.Resp;

namespace ShardStore.Cli.Export;

/// <summary>A command that is routed by the word at <paramref name="KeyAt"/>.</summary>
internal readonly record struct KeyCommand(KvBytes[] Words, int KeyAt = 1);

/// <summary>Either side of an export. Only one call may be in progress.</summary>
internal interface IKeyServer
{
    /// <summary>Whether the TTLs of hash fields can be read, and are wanted.</summary>
    bool HasFieldTtls { get; }

    /// <summary>Returns a reply for each command. An error that may pass is thrown, and any other is returned.
    /// </summary>
    Task<RespReply[]> SendAsync(ulong database, IReadOnlyList<KeyCommand> commands, CancellationToken stop);
}
