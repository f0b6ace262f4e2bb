using System.Diagnostics;
using ShardStore.Node.Interfaces.Admin;

namespace ShardStore.Cli.Ctl;

/// <summary>A node postpones some requests during an election, and until a new controller has made its first plan.
/// </summary>
internal static class PostponedRequests
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Repeats a request while the node postpones it. The request must be safe to repeat.</summary>
    public static async Task<string> RepeatAsync(
        Func<CancellationToken, Task<string>> send, TimeSpan patience, CancellationToken stop)
    {
        var waited = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                return await send(stop);
            }
            catch (AdminProblemException problem) when (problem.IsPostponed && waited.Elapsed < patience)
            {
                await Task.Delay(s_pause, stop);
            }
        }
    }
}
