using System.Text.RegularExpressions;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Deploy;

/// <summary>The settings that the container commands of the chart and of the plain manifests give to a node.</summary>
public sealed class StartScriptTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-start-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(true, "10.0.0.7", "0.0.0.0")]
    [InlineData(true, "fd00::7", "[::]")]
    [InlineData(false, "10.0.0.7", "0.0.0.0")]
    [InlineData(false, "fd00::7", "[::]")]
    public async Task An_initial_pod_listens_in_its_address_family_and_can_rejoin(
        bool isChart, string address, string wildcard)
    {
        var text = await File.ReadAllTextAsync(isChart ? $"{DeployFiles.Chart}/files/start.sh" : DeployFiles.Manifests);
        // The part up to the choice between bootstrapping and joining starts no process.
        var script = Regex.Match(text, @"case \$\{POD_IP.*?JOIN_EXISTING.*?esac", RegexOptions.Singleline).Value;

        var result = await ToolProcess.RunAsync(
            "env", $"POD_IP={address}", "INITIAL_HOSTS=db-0.ns-0.svc,db-1.ns-0.svc,db-2.ns-0.svc",
            "SHARDSTORE_PEER_ANNOUNCE_HOST=db-1.ns-0.svc", "SHARDSTORE_ADMIN_LISTEN=0.0.0.0:8001",
            "SHARDSTORE_TLS_LISTEN=0.0.0.0:7001", "sh", "-ceu", $"{script.Replace("/tmp/", $"{_folder}/")}\nenv");

        Assert.Superset(
            new HashSet<string>
            {
                $"SHARDSTORE_ADMIN_LISTEN={wildcard}:8001",
                $"SHARDSTORE_TLS_LISTEN={wildcard}:7001",
                $"SHARDSTORE_REJOIN_VIA=file:{_folder}/members",
                "SHARDSTORE_JOIN=db-0.ns-0.svc:7101,db-1.ns-0.svc:7101,db-2.ns-0.svc:7101",
            },
            result.Checked().Split('\n').ToHashSet());
        Assert.Equal(
            Enumerable.Range(0, 5).Select(pod => $"db-{pod}.ns-0.svc:8001"), File.ReadLines($"{_folder}/members"));
    }
}
