using ShardStore.Engine;

namespace ShardStore.Cli.Tests.Docs;

public sealed class UpgradePageTests
{
    [Fact]
    public void Generated_list_of_features_is_what_finalizing_this_release_enables()
    {
        var features = Features.All.Where(feature => feature.Level == CommandLevel.Current).ToArray();
        Assert.NotEmpty(features);
        GeneratedDocs.Check("upgrades.md", ("features", features.Select(feature => $"- {feature.Description}")));
    }
}
