using Microsoft.Extensions.Logging;
using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Hosting;

/// <summary>Before a node stops: its leaderships go to others, so that nobody waits for an election.</summary>
internal static class LastHandover
{
    private const long PatienceMicros = 1_000_000;

    public static async Task RunAsync(NodeLoops loops, IClock clock, ILogger logger)
    {
        try
        {
            await loops.AskEachAsync(loop => loop.Handover.GiveAll(), TimeSpan.FromSeconds(2));
            var deadline = clock.MonotonicMicros + PatienceMicros;
            while (clock.MonotonicMicros < deadline && await IsPossibleAsync(loops))
                await Task.Delay(20);
        }
        catch (TimeoutException)
        {
            // A loop is stuck: the others will elect without this node's help.
            ControllerLog.LoopSlow(logger, 2);
        }
    }

    private static async Task<bool> IsPossibleAsync(NodeLoops loops)
    {
        // The controller may have sent another leadership here meanwhile.
        var answers = await loops.AskEachAsync(
            loop => loop.Handover.GiveAll() > 0 || loop.Host.Groups.Any(loop.Handover.IsPossible),
            TimeSpan.FromSeconds(1));
        return answers.Contains(true);
    }
}
