using System.Buffers;
using System.Text;
using ShardStore.Resp;
using ShardStore.Storage;
using ShardStore.Tests.Fakes;

namespace ShardStore.Engine.Tests;

/// <summary>An exception in a handler that only reads fails that command and nothing else.</summary>
public sealed class HandlerFailureTests
{
    private const string Error =
        "-ERR internal error (InvalidOperationException) while executing the command; see the node's log";

    [Fact]
    public void A_failing_read_replaces_its_partial_reply_and_the_entry_around_it_is_applied()
    {
        var machine = new ShardStateMachine(new DictionaryStore());
        var read = Replicas.Request("get k");
        read.Spec = read.Spec with { OnKeys = ThrowHalfway };
        Invocation[] batch = [Replicas.Request("incr k"), read, Replicas.Request("incr k")];
        var entry = new ArrayBufferWriter<byte>();
        ShardStateMachine.Encode(batch, timeMs: 1, entry);
        Assert.True(machine.Apply(1, entry.WrittenSpan, batch));
        Assert.Equal([":1", Error, ":2"], batch.Select(request => Text(request.Reply)));
        Assert.Equal([false, true, false], batch.Select(request => request.Failure is not null));
    }

    [Fact]
    public void Corruption_still_reaches_the_replica_that_repairs_it()
    {
        var read = Replicas.Request("get k");
        read.Spec = read.Spec with { OnKeys = (_, _) => throw new StorageCorruptException("file", 0, "a checksum") };
        Assert.Throws<StorageCorruptException>(() => new ShardStateMachine(new DictionaryStore()).Read(read, 1));
    }

    /// <summary>DUMP is given no key, which only a bug could cause.</summary>
    [Fact]
    public void A_failing_read_in_a_transaction_fails_alone()
    {
        var exec = Replicas.Request("shardstore.exec 0 3 2 exists k 1 dump 2 strlen k");

        var replies = new Replicas().Write([exec]);

        Assert.Equal($"*3\r\n:0\r\n-{CommandExecutor.ErrorFor(exec.Failure!)}\r\n:0", replies[0]);
    }

    [Fact]
    public void A_transaction_with_too_much_output_is_applied_in_full_with_a_bounded_reply()
    {
        var store = new DictionaryStore();
        var context = new ShardContext(new Keyspace(store), seed: 0, 1_000);
        var value = new string('v', 200);
        var exec = Replicas.Request($"shardstore.exec 0 4 3 set k {value} 2 get k 2 getdel k 2 exists k");
        ExecCommand.Run(context, exec.Arguments.List, replyBytesMax: 100);
        Assert.Equal(
            $"*4\r\n+OK\r\n$200\r\n{value}\r\n-ERR the command was executed, but its reply was dropped because the "
            + "replies of this transaction exceed 100 bytes\r\n:0", Text(context.Reply));
    }

    private static void ThrowHalfway(ReadContext context, ArgumentList arguments)
    {
        context.Reply.WriteArrayHeader(2);
        throw new InvalidOperationException("a bug");
    }

    private static string Text(RespWriter reply) => Encoding.Latin1.GetString(reply.Written).TrimEnd();
}
