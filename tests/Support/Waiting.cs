using System.Diagnostics;

namespace ShardStore.Tests;

/// <summary>Waits for a condition of another process, which cannot signal us.</summary>
internal static class Waiting
{
    /// <summary>For whatever was told to stop: a test that hangs names no place.</summary>
    public static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(500);

    /// <summary>Asks until the condition holds, ever more seldom: questions are load on the nodes. It is seen at most a
    /// tenth of the wait late. <paramref name="what"/> tells the failure what was seen last.</summary>
    public static Task UntilAsync(Func<Task<bool>> condition, TimeSpan timeout, Func<string> what) =>
        AskAsync(condition, timeout, what, PauseMax);

    public static Task UntilAsync(Func<bool> condition, TimeSpan timeout, Func<string> what) =>
        WatchAsync(() => Task.FromResult(condition()), timeout, what);

    /// <summary>Asks often to the end, for what is timed or soon over again.</summary>
    public static Task WatchAsync(Func<Task<bool>> condition, TimeSpan timeout, Func<string> what) =>
        AskAsync(condition, timeout, what, Pause);

    /// <summary>Lets something last for a time that a draw or a caller decided; not to see things come true.</summary>
    public static async Task LastAsync(TimeSpan time)
    {
        var waited = Stopwatch.StartNew();
        while (time - waited.Elapsed is { Ticks: > 0 } left)
            await Task.Delay(left < Pause ? left : Pause);
    }

    private static async Task AskAsync(
        Func<Task<bool>> condition, TimeSpan timeout, Func<string> what, TimeSpan pauseMax)
    {
        var waited = Stopwatch.StartNew();
        while (!await condition())
        {
            if (waited.Elapsed > timeout)
                throw new TimeoutException($"not within {timeout.TotalSeconds:0} s: {what()}");
            await Task.Delay(TimeSpan.FromTicks(Math.Clamp(waited.Elapsed.Ticks / 10, Pause.Ticks, pauseMax.Ticks)));
        }
    }
}
