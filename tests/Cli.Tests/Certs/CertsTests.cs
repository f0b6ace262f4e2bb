using System.Security.Cryptography.X509Certificates;

namespace ShardStore.Cli.Tests.Certs;

public sealed class CertsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-certs-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Certificates_bear_the_node_and_its_hosts_and_the_authority_stays()
    {
        var first = await CertsAsync("--nodes", "a=10.0.0.1/db1.lan/*.db.lan,b", "--days", "30");
        Assert.Equal(0, first.ExitCode);
        var authority = Read("ca");
        var certificate = Read("a");
        Assert.All(
            new[] { "a", "10.0.0.1", "db1.lan", "any.db.lan" },
            name => Assert.True(certificate.MatchesHostname(name), name));
        Assert.False(certificate.MatchesHostname("b"));
        Assert.True(Read("b").MatchesHostname("127.0.0.1"));
        Assert.InRange((certificate.NotAfter - DateTime.Now).TotalDays, 29, 30);
        const UnixFileMode owner = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        Assert.Equal(owner, new FileInfo(Path.Combine(_folder, "a.key")).UnixFileMode);

        Assert.Equal(0, (await CertsAsync("--nodes", "a=10.0.0.1")).ExitCode);
        Assert.Equal(authority.Thumbprint, Read("ca").Thumbprint);
        Assert.NotEqual(certificate.Thumbprint, Read("a").Thumbprint);
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.CustomTrustStore.Add(authority);
        Assert.True(chain.Build(Read("a")));
        Assert.True(chain.Build(Read("client")));
    }

    [Fact]
    public async Task The_printed_command_is_accepted_and_has_the_addresses_of_the_manual()
    {
        var hint = (await CertsAsync("--nodes", "n1=10.0.0.1,n2=10.0.0.2")).Output.Replace("\\\n", "");
        var command = hint.Split('\n').Single(line => line.Contains(" node --id ", StringComparison.Ordinal));
        var run = await CliRun.OfAsync(command[command.IndexOf(" node ", StringComparison.Ordinal)..]
            .Replace("PEER_ADDRESSES", "10.0.0.1:7101,10.0.0.2:7101")
            .Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal("", run.Errors);
        var node = run.Hosts.Node!;
        Assert.Equal(
            "10.0.0.1:7001 10.0.0.1:7001 10.0.0.1:7101 10.0.0.1:8001",
            $"{node.Listen} {node.Tls.Listen} {node.PeerListen} {node.AdminListen}");
        Assert.Equal("10.0.0.1:6379", node.Tls.StandaloneListen?.ToString());
        Assert.Contains("redis-cli -c -h 10.0.0.1 -p 7001 --tls", hint);
    }

    [Theory]
    [InlineData("--nodes", "a,a", "must be comma-separated node ids")]
    [InlineData("--nodes", "a=no host", "must be comma-separated node ids")]
    [InlineData("--nodes", "a=*", "must be comma-separated node ids")]
    [InlineData("--nodes", "client", "must have different names")]
    [InlineData("--client", "ca", "must have different names")]
    [InlineData("--days", "826", "must be a whole number from 1 to 825")]
    public async Task What_makes_no_sense_is_refused(string option, string value, string why)
    {
        var run = await CertsAsync(option, value);
        Assert.Equal(2, run.ExitCode);
        Assert.Contains(why, run.Errors);
        Assert.Empty(Directory.GetFiles(_folder));
    }

    [Fact]
    public async Task An_authority_that_is_none_is_left_alone()
    {
        File.WriteAllText(Path.Combine(_folder, "ca.key"), "mine");
        File.WriteAllText(Path.Combine(_folder, "ca.crt"), "mine, too");
        var run = await CertsAsync();
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("ca.crt and ca.key are not a CA", run.Errors);
        Assert.Equal("mine", File.ReadAllText(Path.Combine(_folder, "ca.key")));
    }

    private Task<CliRun> CertsAsync(params string[] arguments) =>
        CliRun.OfAsync(["certs", "--to", _folder, .. arguments]);

    private X509Certificate2 Read(string name) =>
        X509CertificateLoader.LoadCertificateFromFile(Path.Combine(_folder, name + ".crt"));
}
