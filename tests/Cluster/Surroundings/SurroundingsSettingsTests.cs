using ShardStore.Cli.Settings;
using ShardStore.Node;

namespace ShardStore.Cluster.Tests.Surroundings;

/// <summary>What of the settings is taken, and how the rest is refused.</summary>
public sealed class SurroundingsSettingsTests
{
    [Fact]
    public void Nobody_is_told_anything_unless_it_is_asked_for()
    {
        var options = Read().Surroundings;
        Assert.Null(options.AgentListen);
        Assert.Null(options.AlertUrl);
        Assert.Null(options.OtlpEndpoint);
        Assert.Equal("127.0.0.1:9001", $"{Read("agent-listen", "localhost:9001").Surroundings.AgentListen}");
        Assert.Equal("https://example.org/x", $"{Read("alert-url", "https://example.org/x").Surroundings.AlertUrl}");
    }

    [Theory]
    [InlineData("agent-listen", "9001", "must be an IP address and a port")]
    [InlineData("agent-listen", "127.0.0.1:8001", "must differ from --admin-listen 127.0.0.1:8001")]
    [InlineData("agent-listen", "0.0.0.0:9001", "or --allow-remote in a trusted network")]
    [InlineData("alert-token-file", "/etc/hostname", "is for --alert-url, which is missing")]
    [InlineData("join", "srv:_peer._tcp.example.com", "needs --initial-cluster-size")]
    [InlineData("join", "srv:peers", "or file:/path")]
    [InlineData("enter", "srv:peers", "or file:/path")]
    [InlineData("founding-nodes", "3", "must be 1, as many as --join lists")]
    public void What_cannot_be_is_refused_by_name_and_value(string name, string value, string rule)
    {
        var refused = Assert.Throws<UsageException>(() => Read(name, value));
        Assert.StartsWith($"--{name} '{value}' (from the command line): ", refused.Message);
        Assert.Contains(rule, refused.Message);
    }

    [Theory]
    [InlineData("ftp://example.org/s3cret")]
    [InlineData("s3cret")]
    [InlineData("https://me:s3cret@example.org/")]
    public void A_URL_may_hold_a_secret_and_is_never_shown(string url)
    {
        foreach (var setting in (string[])["alert-url", "otlp-endpoint"])
        {
            var refused = Assert.Throws<UsageException>(() => Read(setting, url));
            Assert.StartsWith($"--{setting}: must ", refused.Message);
            Assert.DoesNotContain("s3cret", refused.Message);
        }
    }

    [Fact]
    public void Founding_members_may_stand_elsewhere_when_their_number_is_given()
    {
        Assert.Equal(3, Read("join", "srv:_peer._tcp.example.com", "founding-nodes", "3").FoundingNodes);
        Assert.Equal(2, Read("join", "a:7101,b:7101", "founding-nodes", "2").FoundingNodes);
        var refused = Assert.Throws<UsageException>(() => Read("enter", "a:8001", "founding-nodes", "1"));
        Assert.Contains("cannot be combined with --join-existing", refused.Message);
    }

    [Fact]
    public void A_token_file_must_be_there_at_the_start()
    {
        var refused = Assert.Throws<UsageException>(
            () => Read("alert-url", "http://127.0.0.1/", "alert-token-file", "/no/such/file"));
        Assert.Contains("must be an existing file", refused.Message);
    }

    private static NodeOptions Read(params string[] given)
    {
        var values = given.Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]);
        (values["id"], values["dir"]) = ("n1", "/tmp/unused");
        return NodeOptionsReader.Read(values, _ => null, configPath: null);
    }
}
