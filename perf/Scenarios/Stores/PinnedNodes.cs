namespace ShardStore.Scenarios.Stores;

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

    private static string NameOf(int count) => count == 1 ? "1-core" : $"{count}-cores";
}
