using System.Text;
using ShardStore.Cli.Tools.Bench;
using ShardStore.Client.Tests;
using ShardStore.Resp;

namespace ShardStore.Cli.Tests.Bench;

public sealed class BenchRedirectTests
{
    /// <summary>Otherwise, rarely used slots still point to a drained node when it stops.</summary>
    [Fact]
    public async Task A_redirect_for_one_slot_refreshes_the_whole_map()
    {
        await using var drained = new FakeNode();
        await using var owner = new FakeNode();
        drained.MapRows = () => [(0, 16383, drained.Received.IsEmpty ? drained.Address : owner.Address)];
        drained.Answer = (words, _) => $"-MOVED {HashSlot.Of(Encoding.ASCII.GetBytes(words[1]))} {owner.Address}\r\n";
        var options = new BenchOptions
        {
            Endpoints = [drained.Address.ToString()],
            Connections = 1,
            Keys = 1_000_000,
            Reads = 0,
            RatePerSecond = 100,
            Seconds = 4,
        };

        var report = await LoadGenerator.RunAsync(options, null, CancellationToken.None);

        Assert.Equal(0, report.Errors);
        Assert.InRange(report.Moved, 1, report.Operations * 3 / 4);
    }
}
