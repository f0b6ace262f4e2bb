namespace ShardStore.Engine.Tests;

/// <summary>Runs lines of "command -> reply" on two replicas, which must be equal afterwards.</summary>
internal static class Script
{
    public static void Run(string script)
    {
        var shard = new Replicas { NowMs = 1_800_000_000_000 };
        foreach (var line in script.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var parts = line.Split(" -> ", 2);
            var raw = Replicas.Request(parts[0]).IsWrite ? shard.Write(parts[0])[0] : shard.Read(parts[0]);
            var reply = Show(new StringReader(raw));
            Assert.True(parts[1] == reply, $"{parts[0]}\n  expected {parts[1]}\n  got      {reply}");
        }
        Assert.True(shard.AreEqual);
    }

    private static string Show(StringReader reply) => reply.ReadLine()! switch
    {
        [_, '-', '1'] and ['$' or '*', ..] => "nil",
        ['$', ..] => $"\"{reply.ReadLine()}\"",
        ['*', .. var count] => $"[{string.Join(", ", Enumerable.Range(0, int.Parse(count)).Select(_ => Show(reply)))}]",
        var line => line,
    };
}
