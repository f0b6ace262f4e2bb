using System.Security.Cryptography;
using System.Text;
using ShardStore.Storage.Encryption;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Encryption;

/// <summary>Key files, and data whose every name and value contains a mark.</summary>
public abstract class EncryptionScene : IDisposable
{
    protected const string Mark = "Zq7mArK";

    private const string Script = $"return '{Mark}-script'";
    private const string Library =
        $"#!lua name={Mark}\nredis.register_function('{Mark}', function() return '{Mark}-function' end)";

    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    protected string Secrets { get; } = LiveCluster.NewFolder(onDisk: false);

    public void Dispose()
    {
        Directory.Delete(Secrets, recursive: true);
        GC.SuppressFinalize(this);
    }

    protected static string NewKey() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(EncryptionKey.Bytes));

    protected static string IdOf(string key) => new EncryptionKey(Convert.FromBase64String(key)).Id;

    private protected static Task<string> CtlAsync(LiveCluster cluster, params string[] words) =>
        Ctl.RunAsync(cluster.AdminPorts[0], words);

    private protected static async Task WriteMarksAsync(LiveCluster cluster, string round)
    {
        using var client = await cluster.ConnectStandaloneAsync();
        var name = $"{Mark}:{round}";
        string[] replies =
        [
            .. client.Pipeline(Enumerable.Range(0, 200).Select(n => $"set {name}:{n} {Mark}-{n} ex 9999")),
            .. client.Pipeline(
                $"hset {name}:hash {Mark} {Mark}", $"rpush {name}:list {Mark}", $"sadd {name}:set {Mark}",
                $"zadd {name}:zset 1 {Mark}", $"xadd {name}:stream * {Mark} {Mark}", $"json.set {name}:json $ [1]",
                $"mset {name}:a {Mark} {name}:b {Mark} {name}:c {Mark}", $"acl setuser {name} on >{Mark} ~{Mark}*"),
            Call("set", $"{name}:long", string.Concat(Enumerable.Repeat(Mark, 200_000))),
            Call("script", "load", Script),
            Call("function", "load", "replace", Library),
        ];
        Assert.DoesNotContain(replies, reply => reply.StartsWith('-'));

        string Call(params string[] words) => client.Call([.. words.Select(Encoding.ASCII.GetBytes)]);
    }

    private protected static async Task AssertMarksAsync(LiveCluster cluster, string round)
    {
        using var client = await cluster.ConnectStandaloneAsync();
        var name = $"{Mark}:{round}";
        Safety.Equal(
            string.Join(' ', Enumerable.Range(0, 200).Select(n => $"\"{Mark}-{n}\"")),
            string.Join(' ', client.Pipeline(Enumerable.Range(0, 200).Select(n => $"get {name}:{n}"))), "the values");
        Assert.Equal($":{200_000 * Mark.Length}", client.Call($"strlen {name}:long"));
        Assert.Contains($"{Mark}-function", client.Call($"fcall {Mark} 0"));
        Assert.Contains(name, client.Call("acl users"));
    }

    private protected static async Task MoveAndSplitAsync(LiveCluster cluster)
    {
        using var api = new AdminApi(cluster.AdminPorts);
        string[] holders = [.. (await api.ShardAsync(1)).Replicas.Select(replica => replica.Node)];
        var target = Enumerable.Range(1, 3).Select(node => $"n{node}").Except(holders).Single();
        await CtlAsync(cluster, "migrate", "1", "--from", holders[0], "--to", target, "--watch");
        await CtlAsync(cluster, "split", "1", "--watch");
    }

    /// <summary>LZ4 keeps the first occurrence of a text as it is, but Base64 does not.</summary>
    protected static string[] FilesWithMarks(string folder)
    {
        byte[][] forms = [.. Enumerable.Range(0, 3)
            .Select(skipped => Convert.ToBase64String(Encoding.ASCII.GetBytes($"{Mark}-".Substring(skipped, 6))))
            .Append(Mark).Select(Encoding.ASCII.GetBytes)];
        return [.. FilesIn(folder).Where(
            path => File.ReadAllBytes(path) is var bytes && forms.Any(form => bytes.AsSpan().IndexOf(form) >= 0))];
    }

    /// <summary>Every file of a stopped node must be ciphertext, unless it is known to hold no data. That leaves no
    /// compressed one that could hide a mark.</summary>
    protected static void AssertEncrypted(string directory)
    {
        Assert.Empty(FilesWithMarks(directory));
        Assert.DoesNotContain(FilesIn(directory), path =>
            Path.GetRelativePath(directory, path).Split('/')[0] is not ("identity" or "origin" or "order")
            && !EncryptionKey.IsMessage(File.ReadAllBytes(path)));
    }

    private protected static async Task AwaitKeyAsync(LiveCluster cluster, string key)
    {
        var shown = "";
        await Waiting.UntilAsync(
            async () => (shown = await CtlAsync(cluster, "encryption")).Split(IdOf(key)).Length == cluster.Count + 1
                && shown.Contains("hold 0 B of plaintext"),
            Patience, () => shown);
    }

    private protected static async Task StopAllAsync(LiveCluster cluster) =>
        await Task.WhenAll(Enumerable.Range(0, cluster.Count).Select(cluster.KillAsync));

    /// <summary>Replaces the file atomically, and returns its path.</summary>
    protected string WriteKeyFile(string name, params string[] keys)
    {
        var path = Path.Combine(Secrets, name);
        File.WriteAllLines(path + ".new", keys);
        File.Move(path + ".new", path, overwrite: true);
        return path;
    }

    private static IEnumerable<string> FilesIn(string folder) =>
        Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Where(path => new FileInfo(path).Length > 0);
}
