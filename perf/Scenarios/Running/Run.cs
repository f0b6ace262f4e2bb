using System.Collections.Concurrent;
using System.Diagnostics;
using ShardStore.Cli.Tools.Bench;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Running;

/// <summary>One play of a scenario. It owns everything that the scenario starts, so that an interrupt leaves no
/// process, mount or control group behind.</summary>
/// <param name="number">From 1, or 0 for a calibration.</param>
internal sealed class Run(string name, int number, Results results, TextWriter log, CancellationToken stop)
    : IAsyncDisposable
{
    private readonly ConcurrentStack<IAsyncDisposable> _owned = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    public static double UnixSeconds => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 1000.0;

    public int Number => number;
    public CancellationToken Stop => stop;
    public Testbed Cluster { get; private set; } = null!;
    public AdminApi Api => Cluster.Api;

    public T Own<T>(T owned) where T : IAsyncDisposable
    {
        _owned.Push(owned);
        return owned;
    }

    public async Task StartAsync(Scenario scenario)
    {
        string[] wrapper = scenario.HasSteadyCode ? ["env", "DOTNET_TieredCompilation=0"] : [];
        string[] later = [];
        var shape = scenario.Cluster! with
        {
            UsesProcesses = true,
            Wrapper = wrapper,
            MoreOf = node => [.. scenario.Cluster.MoreOf(node), .. later],
        };
        Cluster = Own(new Testbed(await LiveCluster.BeginAsync(shape, scenario.Prepare), shape));
        await Cluster.Nodes.WaitReadyAsync();
        await Cluster.PlaceLeadersAsync();
        if (scenario.Policy is { } policy)
            await Cluster.SetPolicyAsync(policy);
        if (scenario.Keys is { } keys)
            await LoadGenerator.FillAsync(keys(Cluster.Clients), stop);
        later = scenario.LaterOptions;
        if (later.Length > 0)
            await Cluster.RestartAsync();
    }

    /// <summary>Runs a load until it is disposed, or until the scenario ends.</summary>
    public Load Start(params IReadOnlyList<BenchOptions> parts) => Own(new Load(parts));

    /// <param name="row">By default, the name of the scenario.</param>
    public void Record(string column, double value, string? row = null)
    {
        results.Add(row ?? name, column, value);
        Say($"{(row is null ? "" : row + ": ")}{column} {Results.Format(value)}");
    }

    /// <summary>The program exits with 1 unless this holds.</summary>
    public void Expect(bool holds, string what) => results.Expect(holds, $"{name}, run {number}: {what}");

    public void Say(string text) => log.WriteLine($"  {name} {number} {_clock.Elapsed:mm\\:ss}  {text}");

    public Task WaitAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(Math.Max(0, seconds)), stop);

    /// <summary>Checks once a second, and returns infinity if the time runs out.</summary>
    public async Task<double> SecondsUntilAsync(int secondsMax, Func<Task<bool>> isReached)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds(1));
        for (var time = Stopwatch.StartNew(); time.Elapsed.TotalSeconds < secondsMax;)
        {
            if (await pace.WaitForNextTickAsync(stop) && await isReached())
                return time.Elapsed.TotalSeconds;
        }
        return double.PositiveInfinity;
    }

    /// <summary>Runs something in the background until the scenario ends.</summary>
    public void Watch(Func<CancellationToken, Task> watch) => Own(new Background(watch));

    public async ValueTask DisposeAsync()
    {
        if (!_owned.TryPop(out var newest))
            return;
        try
        {
            await newest.DisposeAsync();
        }
        finally
        {
            await DisposeAsync();
        }
    }
}

/// <summary>A task that is canceled and awaited when it is first disposed.</summary>
internal sealed class Background : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    public Background(Func<CancellationToken, Task> work) => _running = work(_stop.Token);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_running.IsFaulted)
            await _running;
    }
}
