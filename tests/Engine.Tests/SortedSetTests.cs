namespace ShardStore.Engine.Tests;

public sealed class SortedSetTests
{
    [Fact]
    public void A_range_of_names_works_if_different_scores_keep_them_in_order() => Script.Run(
        """
        zadd z 1 a 2 b 3 c 4 d -> :4
        zrange z [b [c bylex -> ["b", "c"]
        zrange z (d (a bylex rev -> ["c", "b"]
        zlexcount z (bb + -> :2
        """);
}
