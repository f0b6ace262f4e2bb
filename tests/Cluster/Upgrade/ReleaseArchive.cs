using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Upgrade;

/// <summary>An archive that the script write-release-data has made with the program of a release.</summary>
internal sealed record ReleaseArchive(string Release)
{
    public static ClusterShape Shape { get; } = new() { Shards = 3, Replicas = 2 };

    public int Minor => Version.Parse(Release).Minor;

    private string Archive =>
        Path.Combine(ProgramRun.RepositoryRoot(), "tests", "Cluster", "Upgrade", $"data-{Release}.tar.xz");

    /// <summary>Creates the data directories of a cluster of that <see cref="Shape"/>.</summary>
    public Task UnpackNodesAsync(string controlPlane, LiveCluster cluster) =>
        TarAsync("-C", cluster.Folder, "--strip-components=1", controlPlane);

    /// <summary>Returns the backup, and the continuous one if the release has that.</summary>
    public async Task<string[]> UnpackBackupsAsync(string folder)
    {
        string[] names = Minor >= 3 ? ["backup", "continuous"] : ["backup"];
        await TarAsync(["-C", Directory.CreateDirectory(folder).FullName, .. names]);
        return [.. names.Select(name => Path.Combine(folder, name))];
    }

    /// <summary>Checks that each of that many replicas answers the reads of all keys as the release did.</summary>
    public async Task CheckKeysAsync(LiveCluster cluster, int replicas)
    {
        string[][] reads = [.. (await TarAsync("--to-stdout", "replies")).TrimEnd().Split('\n')
            .Select(line => line.Split('\t'))];
        Assert.True(reads.Length > 30, "the archive lacks its replies");
        var answeredBy = reads.Select(_ => new HashSet<int>()).ToArray();
        // A follower redirects until it has found its leader.
        await Waiting.UntilAsync(
            async () =>
            {
                for (var node = 0; node < cluster.Count; node++)
                    await ReadAsync(node);
                return reads.Index().All(read => answeredBy[read.Index].Count >= (IsSimple(read.Item) ? replicas : 1));
            },
            LiveCluster.ReadyTimeout,
            () => $"a replica does not answer {reads[answeredBy.Index().MinBy(each => each.Item.Count).Index][1]}");

        static bool IsSimple(string[] read) => read[1].StartsWith("get ", StringComparison.Ordinal);

        async Task ReadAsync(int node)
        {
            using var client = await cluster.ConnectAsync(node);
            client.Call("readonly");
            foreach (var (place, read) in reads.Index())
            {
                var reply = client.Pipeline($"select {read[0]}", read[1])[1];
                if (reply.Split(' ')[0] is "-MOVED" or "-TRYAGAIN" or "-CLUSTERDOWN" or "-LOADING")
                    continue;
                Safety.Equal(read[2], reply, $"the reply of n{node + 1} to {read[1][..Math.Min(60, read[1].Length)]}");
                answeredBy[place].Add(node);
            }
        }
    }

    private async Task<string> TarAsync(params string[] words) =>
        (await ToolProcess.RunAsync("tar", ["-xJf", Archive, .. words])).Checked();
}
