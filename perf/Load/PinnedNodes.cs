using System.Globalization;

namespace ShardStore.Load;

/// <summary>One node on one core, and on two. The load runs on the cores that are left, where any are.</summary>
internal static class PinnedNodes
{
    private static readonly int[] s_counts = [1, 2];

    public static IReadOnlyList<StoreKind> Kinds(Action<string> tell)
    {
        var possible = s_counts.Where(count => count <= Environment.ProcessorCount).ToArray();
        if (possible.Length < s_counts.Length)
            tell("without two cores: this machine has one");
        return [.. possible.Select(count => new StoreKind(NameOf(count), () => Task.FromResult<string?>(null),
            keys => new ShardStoreProcesses(NameOf(count), 1, [.. Enumerable.Range(0, count)], keys)))];
    }

    public static IEnumerable<string> Lines(Comparison run, CompareOptions options)
    {
        yield return "                                         ops/s  CPU µs/op  if the load cost no CPU";
        foreach (var load in options.Loads)
        {
            foreach (var (store, count) in run.Stores.Zip(s_counts))
            {
                var figures = run.FiguresOf(store, load)!;
                // All the time of its cores that idling leaves, for operations that cost what these did.
                var alone = (count - run.IdleCoresOf(store)) * 1e6 / figures.CpuMicrosBeyondIdle;
                yield return Text($"{load.Words,-36}{store.Name,-8}{figures.OpsPerSecond,8:F0}")
                    + Text($"{figures.CpuMicros,11:F1}{alone,13:F0} ops/s");
            }
        }
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static string NameOf(int count) => count == 1 ? "1-core" : $"{count}-cores";
}
