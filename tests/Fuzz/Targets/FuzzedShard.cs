using System.Buffers;
using System.Text;
using ShardStore.Engine;
using ShardStore.Resp;
using ShardStore.Tests.Fakes;

namespace ShardStore.Fuzz.Targets;

/// <summary>A shard in memory that throws if a handler fails or writes anything but one reply.</summary>
internal sealed class FuzzedShard
{
    private readonly ShardStateMachine _machine = new(new DictionaryStore());
    private readonly ArrayBufferWriter<byte> _entry = new();
    private ulong _index;

    /// <summary>Returns null if the server would not pass the command on to a shard.</summary>
    public RespReply? Run(string line, byte[]? lastArgument = null)
    {
        var call = new Invocation { Level = CommandLevel.Current };
        foreach (var word in line.Split(' '))
            call.Arguments.Add(Encoding.Latin1.GetBytes(word));
        if (lastArgument is not null)
            call.Arguments.Add(lastArgument);
        if (ShardCommands.Table.Resolve(call.Arguments.List) is not { RunsOnShard: true, IsListed: true } spec
            || !spec.TakesCount(call.Arguments.Count))
            return null;
        (call.Spec, call.IsWrite) = (spec, spec.IsWrite);
        _entry.ResetWrittenCount();
        ShardStateMachine.Encode([call], timeMs: 1_000, _entry);
        _machine.Apply(++_index, _entry.WrittenSpan, [call]);
        var written = new ReadOnlySequence<byte>(call.Reply.WrittenMemory);
        return call.Failure is null && new RespReplyReader().TryRead(ref written, out var reply) && written.IsEmpty
            ? reply : throw new InvalidOperationException($"'{line}' has no valid reply", call.Failure);
    }
}
