using System.Text;
using System.Text.Json;

namespace ShardStore.Fuzz.Targets;

/// <summary>JSON texts, or paths. After every command, the document must still be valid and canonical.</summary>
internal sealed class JsonTarget(bool isPath) : IFuzzTarget
{
    private static readonly string[] s_texts =
    [
        """{"a":[1,-2.50e+3,{"a":null,"b":"\u00e9\ud83d\ude00\n"}], "b" : true,"a b":{"":false,"":[[]]}}""",
        "[18446744073709551616,-0,1e-320,0.000010,\"é\\\\\"]",
        $$"""{"a":[1,"{{new string('x', 4000)}}",[2.5,{"a":true}]],"b":{"a":[],"c":"d"} }""",
    ];

    private static readonly string[] s_paths =
    [
        "$..a[0,-1,'b']", ".b[\"new\\u00e9\"]", "$.*[1:-1:2]", "$..[::-1]", "a[2][1].a", "$..*",
        "$..[?(@.a==true||!(@>=$.a[0]&&@!=[2]))]", "$.b[?(@=~'^d+')]",
    ];

    private static readonly (string Command, string? Operand)[] s_uses =
    [
        ("json.resp", null), ("json.numincrby", "1"), ("json.arrappend", "[]"), ("json.strappend", "\"s\""),
        ("json.arrpop", "1"), ("json.merge", "{\"a\":null,\"z\":1}"), ("json.set", "[1]"), ("json.del", null),
    ];

    public string Name => isPath ? "json-path" : "json";

    public IReadOnlyList<byte[]> Corpus { get; } = [.. (isPath ? s_paths : s_texts).Select(Encoding.UTF8.GetBytes)];

    public void Seal(byte[] input)
    {
        // No checksum.
    }

    public bool Read(byte[] input)
    {
        var (shard, path) = (new FuzzedShard(), isPath ? Encoding.Latin1.GetString(input) : "$..*");
        if (shard.Run("json.set k $", isPath ? Encoding.UTF8.GetBytes(s_texts[^1]) : input) is { IsError: true }
            || shard.Run("json.type k", Encoding.Latin1.GetBytes(path)) is { IsError: true })
            return false;
        foreach (var (command, operand) in s_uses)
        {
            shard.Run($"{command} k {path}", operand is null ? null : Encoding.UTF8.GetBytes(operand));
            if (shard.Run("json.get k") is not { IsNull: false, Bytes: var text })
                break;
            JsonDocument.Parse(text, new() { MaxDepth = 128, AllowDuplicateProperties = false }).Dispose();
            if (!Engine.RdbModules.Normalize(text.Span).SequenceEqual(text.Span))
                throw new InvalidOperationException($"{command} has left text that is not canonical");
        }
        return true;
    }

    public bool IsRefusal(Exception error) => false;
}
