using ShardStore.Resp;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>One reply. Its bytes are those of the connection's input: they hold until it is handled.</summary>
internal readonly ref struct BenchReply(RespReplyKind kind, ReadOnlySpan<byte> bytes)
{
    /// <summary>Of a string or an error; empty for anything else.</summary>
    public ReadOnlySpan<byte> Bytes { get; } = bytes;

    public bool IsError => kind == RespReplyKind.Error;

    public bool IsNull => kind == RespReplyKind.Null;
}
