using Xunit.Abstractions;

namespace ShardStore.Cluster.Tests.Support;

/// <summary>
/// Runs the classes in a fixed order. The slow ones start late, when the other projects no longer compete with
/// them, but not last, where one of them would run alone.
/// </summary>
public sealed class CollectionOrder : ITestCollectionOrderer
{
    private static readonly string[] s_slow =
    [
        "LostMajorityTests", "PointInTimeTests", "DockerTests", "SplitTests", "FirstClusterTests", "PlannedStopTests",
        "RollbackTests", "HelmTests",
    ];

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections)
    {
        var all = testCollections.OrderBy(PlaceAmongSlow).ThenBy(each => each.DisplayName, StringComparer.Ordinal)
            .ToArray();
        var quick = all.Count(each => PlaceAmongSlow(each) < 0);
        var early = quick * 3 / 4;
        return [.. all[..early], .. all[quick..], .. all[early..quick]];
    }

    private static int PlaceAmongSlow(ITestCollection collection) =>
        Array.IndexOf(s_slow, collection.DisplayName.Split('.')[^1]);
}
