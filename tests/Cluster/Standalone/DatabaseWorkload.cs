namespace ShardStore.Cluster.Tests.Standalone;

/// <summary>Random commands, transactions and scripts on three databases, whose replies have no arbitrary order. The
/// keys a and {a}2 share a shard, and b is in another one.</summary>
internal sealed class DatabaseWorkload(int seed)
{
    private static readonly string s_pages = string.Join(' ', Enumerable.Range(0, 40).Select(i => $"{i:D400}"));

    private readonly Random _random = new(seed);

    private string Key => Pick("a", "a", "{a}2", "b");

    private int Database => _random.Next(3);

    public IEnumerable<string> Lines(int steps) => Enumerable.Range(0, steps).SelectMany(_ => Step());

    private string[] Step() => _random.Next(4) switch
    {
        0 => ["multi", .. Commands(), "exec"],
        1 => [$"eval \"return {{{string.Join(", ", Commands().Select(Call))}}}\" 1 a"],
        _ => [Command()],
    };

    private static string Call(string command) => $"redis.pcall('{command.Replace(" ", "', '")}')";

    private IEnumerable<string> Commands() => Enumerable.Range(0, _random.Next(1, 9)).Select(_ => Command());

    private string Command() => _random.Next(20) switch
    {
        < 3 => $"select {Database}",
        < 5 => $"move {Key} {Database}",
        < 7 => $"copy {Key} {Key} db {Database}{Pick("", " replace")}",
        7 => $"swapdb {Database} {Database}",
        8 => Pick("flushdb", "flushdb", "flushdb", "flushall", $"del {Key}", $"rename {Key} {Key}"),
        9 => Pick("dbsize", $"keys {Key}"),
        < 15 => Pick($"append {Key} {Database}", $"rpush {Key} {s_pages}", $"rpop {Key}", $"mset {Key} 1 {Key} 2",
            $"expireat {Key} 9999999999"),
        _ => Pick("mget a b", $"get {Key}", $"llen {Key}", $"lindex {Key} -20", $"expiretime {Key}"),
    };

    private string Pick(params string[] choices) => choices[_random.Next(choices.Length)];
}
