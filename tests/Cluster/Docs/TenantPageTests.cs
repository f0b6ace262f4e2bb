using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Docs;

/// <summary>Follows docs/tenants.md word for word.</summary>
[Trait("Category", Categories.Processes)]
public sealed class TenantPageTests
{
    public const string Page = "tenants.md";

    [ToolFact(OutsidePrograms.RedisCli)]
    public async Task The_page_leads_from_one_application_to_three_tenants()
    {
        await using var cluster = await LiveCluster.StartAsync(new() { Shards = 3, HasStandalonePorts = true });
        var port = cluster.StandalonePorts[0];
        var shell = new DocShell(
            cluster.Folder, [$"SHARDSTORE_ADMIN=http://127.0.0.1:{cluster.AdminPorts[0]}"],
            [("./shardstore", "shardstore"), (":6379/", $":{port}/"), ("redis-cli ACL", $"redis-cli -p {port} ACL")]);
        var (page, policy) = (File.ReadAllText(Path.Combine(DocPages.Root, "docs", Page)), new JsonObject());
        foreach (Match block in Regex.Matches(page, "```(sh|json)\n(.*?)\n```", RegexOptions.Singleline))
        {
            if (block.Groups[1].Value == "sh")
            {
                foreach (var line in block.Groups[2].Value.Split('\n'))
                    await RunUntilAsShownAsync(shell, line);
                continue;
            }
            foreach (var (name, value) in JsonNode.Parse(block.Groups[2].Value)!.AsObject())
                policy[name] = value!.DeepClone();
            await File.WriteAllTextAsync(Path.Combine(cluster.Folder, "tenants.json"), policy.ToJsonString());
        }
        foreach (var shared in (string[])["FUNCTION FLUSH", "FUNCTION LIST", "SCRIPT FLUSH", "SCRIPT KILL", "FLUSHALL"])
        {
            var result = await shell.RunAsync($"redis-cli -u redis://shop:shop-secret@127.0.0.1:6379/0 {shared}");
            Assert.StartsWith("NOPERM", result.Output, StringComparison.Ordinal);
        }
    }

    /// <summary>On a busy machine, a quota may take longer to apply than the page waits. Every line can be repeated.
    /// </summary>
    private static async Task RunUntilAsShownAsync(DocShell shell, string line)
    {
        var expected = line.Split(' ') switch
        {
            [_, "ACL", ..] or [.., "book"] => "^OK",
            [.., "report", "|", "uniq", "-c"] => @"^ *2000 \n$",
            ["yes", ..] => "SHARDSTORE.THROTTLED tenant 'trial'",
            [.., "120000", "x"] => "^(120001|OOM)",
            [.., "another", "key"] => "^OOM tenant 'trial'",
            [.., "ctl", "tenants"] => @"(?s)default .*shop .*reports .*trial [^\n]* 117 KiB",
            _ => "",
        };
        ToolResult? result = null;
        await Waiting.UntilAsync(
            async () => (result = await shell.RunAsync(line)).ExitCode == 0 && Regex.IsMatch(result.Output, expected),
            LiveCluster.ReadyTimeout, () => $"{line}: printed {result?.Output}{result?.Errors}");
    }
}
