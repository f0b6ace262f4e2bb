using System.Runtime.InteropServices;
using ShardStore.Scenarios.Compare;
using ShardStore.Scenarios.FaultRuns;
using ShardStore.Scenarios.Foresight;
using ShardStore.Scenarios.LargeWrites;
using ShardStore.Scenarios.MoveSpeed;
using ShardStore.Scenarios.Ramp;
using ShardStore.Scenarios.Scarcity;
using ShardStore.Scenarios.ShardCount;
using ShardStore.Scenarios.Soak;
using ShardStore.Scenarios.Storage;
using ShardStore.Scenarios.Tenants;
using ShardStore.Scenarios.Unequal;
using ShardStore.Tests.Nemesis;

namespace ShardStore.Scenarios;

/// <summary>Runs faults against real nodes: <c>--nemesis all --seconds 60</c>, or <c>--failover kill --trials 20</c>;
/// or none for long, <c>--soak 30</c>; or holds forecasts against what came, <c>--foresight</c> and
/// <c>--ramp 5</c>; or one balancer against the other, <c>--compare</c> and <c>--scarce all</c>; or clients that
/// compete, <c>--tenants all</c>. Exit 0 when all was as promised, 1 when something was not, 2 on bad usage.</summary>
public static class Program
{
    public static async Task<int> Main(string[] arguments)
    {
        if (!SessionArguments.TryParse(arguments, out var parsed, out var problem))
        {
            await Console.Error.WriteLineAsync(problem);
            return 2;
        }
        if (parsed.SoakMinutes > 0)
        {
            await using var soak = new SoakSession(parsed.SoakMinutes, parsed.Record, Console.Out);
            return await UntilEndAsync(soak, soak.RunAsync);
        }
        if (parsed.MoveMegabytes > 0)
        {
            await using var speed = new MoveSpeedSession(
                parsed.MoveMegabytes, parsed.Rounds, parsed.Record, Console.Out);
            return await UntilEndAsync(speed, speed.RunAsync);
        }
        if (parsed.Foresight)
        {
            var days = new ForesightArguments(parsed.Runs, parsed.Seed, parsed.Trace);
            await using var replays = new ForesightSession(days, parsed.Record, Console.Out);
            return await UntilEndAsync(replays, replays.RunAsync);
        }
        if (parsed.Ramps > 0)
        {
            await using var ramps = new RampSession(parsed.Ramps, Console.Out);
            return await UntilEndAsync(ramps, ramps.RunAsync);
        }
        if (parsed.Shortages.Count > 0)
        {
            await using var scarce = new ScarcitySession(parsed.Shortages, Console.Out);
            return await UntilEndAsync(scarce, scarce.RunAsync);
        }
        if (parsed.StorageTrial is not null)
        {
            await using var storage = new StorageSession(parsed.StorageTrial, parsed.Seconds, Console.Out);
            return await UntilEndAsync(storage, storage.RunAsync);
        }
        if (parsed.TenantTrials.Count > 0)
        {
            await using var tenants = new TenantSession(parsed.TenantTrials, Console.Out);
            return await UntilEndAsync(tenants, tenants.RunAsync);
        }
        if (parsed.Unequal is { } trial)
        {
            await using var unequal = new UnequalSession(trial, Console.Out);
            return await UntilEndAsync(unequal, unequal.RunAsync);
        }
        if (parsed.ShardCountTrial is not null)
        {
            await using var shards = new ShardCountSession(parsed.ShardCountTrial, Console.Out);
            return await UntilEndAsync(shards, shards.RunAsync);
        }
        if (parsed.LargeWrites)
        {
            await using var writes = new LargeWritesSession(Console.Out);
            return await UntilEndAsync(writes, writes.RunAsync);
        }
        if (parsed.Compare)
        {
            await using var rounds = new CompareSession(parsed.ToCompare(), parsed.Record, Console.Out);
            return await UntilEndAsync(rounds, rounds.RunAsync);
        }
        return await RunFaultsAsync(parsed);
    }

    private static async Task<int> RunFaultsAsync(SessionArguments parsed)
    {
        if (!OperatingSystem.IsLinux() || Environment.UserName != "root" || IndependentLoad.Missing is not null)
        {
            await Console.Error.WriteLineAsync(IndependentLoad.Missing ?? "network namespaces need Linux and root");
            return 2;
        }
        await using var session = new NemesisSession(parsed, Console.Out);
        return await UntilEndAsync(session, session.RunAsync);
    }

    private static async Task<int> UntilEndAsync(IAsyncDisposable session, Func<Task<bool>> run)
    {
        // Namespaces, mounts and folders outlive a process: Ctrl-C must not leave them behind.
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => End(signal, session));
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => End(signal, session));
        return await run() ? 0 : 1;
    }

    private static void End(PosixSignalContext signal, IAsyncDisposable session)
    {
        signal.Cancel = true;
        session.DisposeAsync().AsTask().Wait(TimeSpan.FromSeconds(30));
        Environment.Exit(1);
    }
}
