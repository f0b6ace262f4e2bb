using ShardStore.Cli.Settings;
using ShardStore.Node;
using Xunit;

namespace ShardStore.Cli.Tests;

public sealed class ScalingSettingsTests
{
    [Theory]
    [InlineData("choose one provider", "scaling-command", "true", "scaling-url", "http://127.0.0.1/")]
    [InlineData("requires --join-existing", "rejoin", "true")]
    [InlineData("requires --join-existing or --join", "rejoin-via", "127.0.0.1:8001")]
    [InlineData("is for --scaling-url", "scaling-token-file", "/etc/hostname")]
    [InlineData("--scaling-url: must", "scaling-url", "ftp://127.0.0.1/")]
    [InlineData("needs KUBERNETES_SERVICE_HOST", "scaling-statefulset", "store")]
    [InlineData("needs KUBERNETES_SERVICE_HOST", "kubernetes-zone-of", "machine")]
    public void Settings_that_cannot_work_are_refused_with_the_reason(string reason, params string[] given)
    {
        var values = given.Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]);
        (values["id"], values["dir"]) = ("n1", "/tmp/unused");

        var refused = Assert.Throws<UsageException>(() => NodeOptionsReader.Read(values, _ => null, configPath: null));

        Assert.Contains(reason, refused.Message);
    }
}
