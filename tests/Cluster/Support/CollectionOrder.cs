using Xunit.Sdk;
using Xunit.v3;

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

    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : notnull, ITestCollection
    {
        var all = testCollections.OrderBy(each => PlaceAmongSlow(each))
            .ThenBy(each => each.TestCollectionDisplayName, StringComparer.Ordinal).ToArray();
        var quick = all.Count(each => PlaceAmongSlow(each) < 0);
        var early = quick * 3 / 4;
        return [.. all[..early], .. all[quick..], .. all[early..quick]];
    }

    private static int PlaceAmongSlow(ITestCollection collection) =>
        Array.IndexOf(s_slow, collection.TestCollectionDisplayName.Split('.')[^1].Split(' ')[0]);
}
