using System.Buffers;
using System.Text;
using ShardStore.Resp;
using ShardStore.Tests.Redis;

namespace ShardStore.Engine.Tests;

public sealed class EveryShardCommandTests
{
    public static TheoryData<string> Names => new(ShardCommands.Table.WithSubcommands
        .Where(spec => spec is { RunsOnShard: true, IsListed: true, IsScript: false }).Select(spec => spec.Name));

    [Theory]
    [MemberData(nameof(Names))]
    public void Valid_and_invalid_calls_get_one_reply_and_leave_the_replicas_equal(string name)
    {
        var spec = ShardCommands.Table.WithSubcommands.Single(row => row.Name == name);
        var valid = CommandSamples.ValidCall(spec);
        var invalid = CommandSamples.InvalidCalls(spec).Where(call => spec.TakesCount(call.Length));
        foreach (var words in invalid.Prepend(valid))
        {
            var shard = new Replicas();
            foreach (var creating in valid.Select(word => CommandSamples.Creating(word, word, "10")).OfType<string[]>())
                shard.Call([.. creating]);
            var before = shard.Leader.Store.ContentHash;
            var call = new Invocation { Spec = spec, IsWrite = spec.IsWrite, Level = CommandLevel.Current };
            foreach (var word in words)
                call.Arguments.Add(Bytes(word));

            shard.Write([call]);

            var written = new ReadOnlySequence<byte>(call.Reply.Written.ToArray());
            var what = $"{string.Join(' ', words)}: {Encoding.Latin1.GetString(written)}";
            Assert.True(new RespReplyReader().TryRead(ref written, out var reply) && written.IsEmpty, what);
            var mustSucceed = words == valid && !spec.Has(CommandFlags.ReportsUsage);
            Assert.True(call.Failure is null && !(mustSucceed && reply.IsError), what);
            Assert.True(shard.AreEqual && (spec.IsWrite || shard.Leader.Store.ContentHash == before), what);
        }
    }

    /// <summary>Routing, access control and the choice of the event loop all rely on these.</summary>
    [Fact]
    public void Handlers_agree_with_the_flags_and_keys_of_their_rows() =>
        Assert.All(ShardCommands.Table.WithSubcommands.Where(spec => spec.RunsOnShard), spec =>
        {
            var mayWrite = spec.IsWrite || (spec.IsScript && !spec.Name.EndsWith("_ro", StringComparison.Ordinal));
            Assert.NotEqual(mayWrite, spec.Has(CommandFlags.ReadOnly));
            Assert.True(spec.OnKeys is null || spec is { IsWrite: false, Keys.Length: > 0, OnShard: null });
            Assert.True(spec.Keys.Length > 0 || spec.InnerAt > 0
                || spec.Has(CommandFlags.AllShards | CommandFlags.Internal));
        });

    private static byte[] Bytes(string word) => word == "PAYLOAD"
        ? DumpFormat.OfString("10"u8).ToArray() : Encoding.Latin1.GetBytes(word == "CLIENT" ? "1" : word);
}
