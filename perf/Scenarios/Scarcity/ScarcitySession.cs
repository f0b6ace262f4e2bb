namespace ShardStore.Scenarios.Scarcity;

/// <summary>Reactive beside predictive where a node runs short of something other than CPU. Both clusters run at the
/// same time, since they do not compete for it.</summary>
internal sealed class ScarcitySession(IReadOnlyList<Shortage> shortages, TextWriter output) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    /// <summary>True when predictive was nowhere over a limit for longer than reactive.</summary>
    public async Task<bool> RunAsync()
    {
        var isNoWorse = true;
        foreach (var shortage in shortages)
        {
            ScarcityRun reactive = new(shortage, "reactive"), predictive = new(shortage, "predictive");
            var both = Task.WhenAll(reactive.RunAsync(_stop.Token), predictive.RunAsync(_stop.Token));
            _running = both;
            foreach (var figures in await both)
                output.WriteLine(figures);
            isNoWorse &= predictive.SecondsOver <= reactive.SecondsOver;
        }
        return isNoWorse;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
