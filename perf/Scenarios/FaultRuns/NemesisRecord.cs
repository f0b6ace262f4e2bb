using System.Text.Json;
using ShardStore.Perf;
using ShardStore.Tests.Nemesis;

namespace ShardStore.Scenarios.FaultRuns;

internal static class NemesisRecord
{
    /// <summary>Returns a line for perf/results.</summary>
    public static string ToJson(this NemesisResult result, int seed, int nodes) => JsonSerializer.Serialize(new
    {
        at = Provenance.At,
        commit = Provenance.Commit,
        machine = Provenance.Machine,
        load = Provenance.Load,
        suite = "nemesis",
        nemesis = result.Name,
        seed,
        nodes,
        runs = result.Runs,
        fired = result.Fired,
        operations = result.Operations,
        operationsRedisPy = result.Independent,
        acknowledged = result.Acknowledged,
        keys = result.Verdict.Keys,
        lost = result.Verdict.Lost,
        duplicated = result.Verdict.Duplicated,
        stale = result.Verdict.Stale,
        checkerTimeOuts = result.Verdict.TimedOut,
        unknown = result.Unknown,
        moves = result.Moves,
        gapSecondsP50 = result.Gap(50),
        gapSecondsMax = result.Gap(100),
    });
}
