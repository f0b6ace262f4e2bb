namespace ShardStore.Cli.Tests.Certs;

/// <summary>What of the TLS settings does not go together, before a node touches anything.</summary>
public sealed class TlsSettingsTests
{
    [Theory]
    [InlineData("--tls-peers 'yes' (from the command line): needs --tls-cert-file", "--tls-peers", "yes")]
    [InlineData("--tls-listen '127.0.0.1:7401' (from the command line): needs --tls-cert-file",
        "--tls-listen", "127.0.0.1:7401")]
    [InlineData("--tls-auth-clients (default yes): needs --tls-ca-file",
        "--tls-listen", "127.0.0.1:7401", "--tls-cert-file", "a.crt")]
    [InlineData("must differ from --peer-listen and --admin-listen",
        "--tls-listen", "127.0.0.1:7101", "--tls-cert-file", "a.crt", "--tls-ca-file", "ca.crt")]
    [InlineData("other machines could connect with neither a certificate nor a password",
        "--tls-listen", "0.0.0.0:7401", "--tls-cert-file", "a.crt", "--tls-auth-clients", "no")]
    [InlineData("requires --users-file or --password-file", "--reset-users")]
    public async Task They_are_refused_with_the_reason(string why, params string[] arguments)
    {
        var run = await CliRun.OfAsync(["node", "--id", "n1", "--dir", "data", .. arguments]);
        Assert.Equal(2, run.ExitCode);
        Assert.Contains(why, run.Errors);
    }

    [Theory]
    [InlineData("--tls-cert-file", "a.crt", "has no effect, and nothing is encrypted")]
    [InlineData("--tls-key-file", "a.key", "has no effect, and nothing is encrypted")]
    [InlineData("--tls-auth-clients", "yes", "has no effect without --tls-listen")]
    [InlineData("--tls-announce-port", "7401", "has no effect without --tls-listen")]
    public async Task One_without_effect_gets_a_warning(string option, string value, string warning)
    {
        var run = await CliRun.OfAsync("node", "--id", "n1", "--dir", "data", option, value);
        Assert.StartsWith(
            $"{option} '{value}' (from the command line): {warning}", Assert.Single(run.Hosts.Node!.Tls.Ignored));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true, "--admin-listen", "0.0.0.0:8001", "--tls-admin")]
    [InlineData(false, "--admin-listen", "0.0.0.0:8001", "--tls-admin", "--allow-remote")]
    [InlineData(true, "--admin-listen", "0.0.0.0:8001", "--tls-admin", "true", "--allow-remote", "false")]
    [InlineData(true, "--tls-listen", "0.0.0.0:7401", "--tls-auth-clients", "no")]
    [InlineData(false, "--tls-listen", "0.0.0.0:7401")]
    public async Task The_node_learns_whether_only_the_password_protects_it(bool isRequired, params string[] more)
    {
        var run = await CliRun.OfAsync(
        [
            "node", "--id", "n1", "--dir", "data", "--password-file", "pw", "--tls-cert-file", "a.crt",
            "--tls-ca-file", "ca.crt", .. more,
        ]);
        Assert.Equal(isRequired, run.Hosts.Node!.Access.IsPasswordRequired);
    }

    [Fact]
    public async Task They_reach_the_node()
    {
        var run = await CliRun.OfAsync(
            new Dictionary<string, string> { ["SHARDSTORE_TLS_CA_FILE"] = "/etc/ca.crt" },
            "node", "--id", "n1", "--dir", "data", "--tls-listen", "127.0.0.1:7401", "--tls-cert-file", "/etc/a.pfx",
            "--tls-peers", "optional", "--tls-admin");
        Assert.Equal("", run.Errors);
        var tls = run.Hosts.Node!.Tls;
        Assert.Equal(
            (7401, "/etc/ca.crt", "/etc/a.pfx", true), (tls.AnnouncePort, tls.CaFile, tls.CertFile, tls.Admin));
    }
}
