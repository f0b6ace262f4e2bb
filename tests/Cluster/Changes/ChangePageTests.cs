using System.Text.RegularExpressions;
using ShardStore.Cluster.Tests.Docs;
using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Changes;

/// <summary>Follows docs/changes.md word for word.</summary>
[Collection(nameof(ChangeCollection))]
[Trait("Category", Categories.Processes)]
public sealed class ChangePageTests(StandaloneNodes nodes) : ChangeScene(nodes)
{
    public const string Page = "changes.md";

    [ToolFact(OutsidePrograms.RedisCli, OutsidePrograms.RedisPy)]
    public async Task The_page_leads_to_a_consumer_that_maintains_a_copy()
    {
        var (page, port) =
            (File.ReadAllText(Path.Combine(DocPages.Root, "docs", Page)), Nodes.Cluster.StandalonePorts[0]);
        var shell = new DocShell(
            Folder, [$"SHARDSTORE_ADMIN=http://127.0.0.1:{Nodes.Cluster.AdminPorts[0]}"],
            [("./shardstore", "shardstore"), ("redis-cli", $"redis-cli -p {port}"),
                ("python3", OutsidePrograms.Python)]);
        await File.WriteAllTextAsync(
            Path.Combine(Folder, "copy_orders.py"),
            DocPages.Blocks(page, "python").Single().Replace("redis.Redis(", $"redis.Redis(port={port}, "));
        List<string> printed = [];

        foreach (var line in DocPages.Blocks(page, "sh").SelectMany(block => block.Trim().Split('\n')))
            printed.Add((await shell.RunAsync(line)).Checked().Trim());

        Assert.Equal("[('order:1', 'placed'), ('order:2', 'placed')]", printed[^4]);
        Assert.Equal(Regex.Match(page, "The second run prints `(.*)`").Groups[1].Value, printed[^1]);
        await shell.RunAsync("redis-cli HSET order:3 state placed");
        Assert.Equal(printed[^1], (await shell.RunAsync("python3 copy_orders.py")).Checked().Trim());
        await shell.RunAsync("redis-cli SET order:2 returned");
        await shell.RunAsync("until redis-cli XRANGE changes:orders - + | grep -q returned; do :; done");
        await shell.RunAsync("redis-cli XTRIM changes:orders MAXLEN 0");
        Assert.Equal("[('order:2', 'returned')]", (await shell.RunAsync("python3 copy_orders.py")).Checked().Trim());
        Assert.InRange(Regex.Count(page, @"\S+"), 1, 900);
    }
}
