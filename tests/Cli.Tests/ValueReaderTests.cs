using ShardStore.Cli.Export;
using ShardStore.Client;
using ShardStore.Resp;

namespace ShardStore.Cli.Tests;

public sealed class ValueReaderTests
{
    [Theory]
    [InlineData(100, 100, 250)]
    [InlineData(600_000, 100, 13)]
    [InlineData(100, 3_000_000, 2)]
    [InlineData(100_000_000, 100, 1)]
    public async Task A_batch_is_limited_by_the_bytes_on_either_side(int sourceBytes, int targetBytes, int keysMax)
    {
        KvBytes[] keys = [.. Enumerable.Range(0, 250).Select(KvBytes (i) => $"k{i}")];

        var batches = await ValueReader.PlanAsync((ReaderOf(sourceBytes), ReaderOf(targetBytes)), 0, keys, default);

        Assert.Equal(keys, batches.SelectMany(batch => batch).Select(pair => pair.Source.Name.Key));
        Assert.Equal(keysMax, batches.Max(batch => batch.Count));
    }

    private static ValueReader ReaderOf(int bytes) => new(new StringServer(bytes), record => record);

    /// <summary>Has a string of the same length under every name, and answers TYPE and STRLEN.</summary>
    private sealed class StringServer(int bytes) : IKeyServer
    {
        public bool HasFieldTtls => false;

        public Task<RespReply[]> SendAsync(
            ulong database, IReadOnlyList<KeyCommand> commands, CancellationToken stop) =>
            Task.FromResult(commands.Select(command => $"{command.Words[0]}" == "TYPE"
                ? RespReply.OfBytes(RespReplyKind.SimpleString, [.. "string"u8]) : RespReply.OfInteger(bytes))
                .ToArray());
    }
}
