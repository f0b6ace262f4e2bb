using System.Buffers;
using System.Text;
using ShardStore.Resp;

namespace ShardStore.Engine.Tests;

/// <summary>Calls commands with arbitrary bytes on two replicas.</summary>
internal static class TypedShard
{
    public static RespReply Call(this Replicas shard, params object[] words)
    {
        var call = new Invocation { Level = CommandLevel.Current };
        foreach (var word in words)
            call.Arguments.Add(word is ReadOnlyMemory<byte> bytes ? bytes.Span : Encoding.UTF8.GetBytes($"{word}"));
        call.Spec = ShardCommands.Table.Resolve(call.Arguments.List)!;
        call.IsWrite = call.Spec.IsWrite;
        if (call.IsWrite)
            shard.Write([call]);
        else
            shard.Leader.Read(call, shard.NowMs);
        Assert.Null(call.Failure);
        var written = new ReadOnlySequence<byte>(call.Reply.WrittenMemory);
        Assert.True(new RespReplyReader().TryRead(ref written, out var reply) && written.IsEmpty);
        return reply;
    }

    /// <summary>The size of the records that a command writes.</summary>
    public static long BytesWrittenBy(this Replicas shard, string line)
    {
        var keys = new Keyspace(shard.Leader.Store) { Version = uint.MaxValue, NowMs = shard.NowMs };
        var (context, call) = (new ShardContext(keys, seed: 0, valueBytesMax: 0), Replicas.Request(line));
        keys.Buffer.Begin();
        CommandExecutor.Execute(call.Spec, context, call.Arguments.List);
        return keys.Buffer.PendingBytes;
    }
}
