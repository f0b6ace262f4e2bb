using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ShardStore.Tests;

namespace ShardStore.Engine.Tests;

/// <summary>Compares the parsers and the stored documents with System.Text.Json on seeded random input.</summary>
public sealed class JsonPropertyTests
{
    private static readonly string[] s_names = ["a", "b", "c", "", "é\"", "]},\\", "\n😀"];
    private static readonly JsonSerializerOptions s_indented = new() { WriteIndented = true };

    private readonly Replicas _shard = new();
    private Random _random = null!;

    public static TheoryData<int> Seeds => [TestSeed.Value, TestSeed.Value + 1];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void The_parser_accepts_exactly_the_valid_texts(int seed)
    {
        _random = new Random(seed);
        for (var i = 0; i < 3000; i++)
        {
            var text = Encoding.UTF8.GetBytes(JsonSerializer.Serialize(NewValue(size: 8), s_indented));
            text[_random.Next(text.Length)] = _random.GetItems("[]{}\",:\\-.01 \t\0x"u8, 1)[0];
            var ours = Record.Exception(() => RdbModules.Normalize(text));
            Assert.True(ours is null or CommandException);
            Assert.True(ours is null == Record.Exception(() => ReadAll(text)) is null, Encoding.UTF8.GetString(text));
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_double_keeps_its_value_and_has_one_spelling(int seed)
    {
        _random = new Random(seed);
        for (var i = 0; i < 5000; i++)
        {
            var number = i % 2 == 0 ? BitConverter.Int64BitsToDouble(_random.NextInt64(0x7FF0L << 48))
                : Math.Round((_random.NextDouble() - 0.5) * Math.Pow(10, _random.Next(-8, 19)), _random.Next(12));
            var (brief, full) = ($"{number:R}", Normalize($"{number:E20}"));
            Assert.Equal(number, double.Parse(full, CultureInfo.InvariantCulture));
            Assert.Equal(full, Normalize(brief.AsSpan().ContainsAny(".E") ? brief : brief + ".0"));
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Random_paths_and_edits_agree_with_a_model(int seed)
    {
        _random = new Random(seed);
        var root = new JsonObject();
        _shard.Call("json.set", "k", "$", "{}");
        for (var step = 0; step < 400; step++)
        {
            var name = s_names[_random.Next(3)];
            if (step % 4 == 0)
                _shard.Call("json.set", "k", name, TextOf(root[name] = NewValue(size: 600)));
            var (path, matches) = NewPath(root);
            Assert.Equal($"[{string.Join(',', matches.Select(TextOf))}]", _shard.Call("json.get", "k", path).Text);
            var (command, arguments, apply) = NewEdit(size: 400 / (1 + matches.Count));
            Assert.False(_shard.Call([command, "k", path, .. arguments]).IsError);
            foreach (var match in matches.Distinct().OrderByDescending(DepthOf).ToList())
                apply(match);
            var expected = TextOf(root);
            Assert.Equal(expected, _shard.Call("json.get", "k").Text);
            var stored = new JsonStore(new ReadContext(new KeyReader(_shard.Leader.Store)).Open("k"u8, KeyType.Json));
            Assert.Equal(Encoding.UTF8.GetByteCount(expected), stored.TextBytes);
            if (step % 50 == 0)
                _shard.Write("rename k elsewhere", "rename elsewhere k");
        }
        _shard.Call("restore", "copy", 0, _shard.Call("dump", "k").Bytes);
        Assert.True(JsonNode.DeepEquals(root, JsonNode.Parse(_shard.Call("json.get", "copy", "indent", " ").Text)));
        _shard.Call("json.clear", "k");
        Assert.InRange(_shard.Call("memory", "usage", "k").Integer, 1, 200);
        Assert.True(_shard.AreEqual);
    }

    private static void ReadAll(byte[] text)
    {
        for (var reader = new Utf8JsonReader(text); reader.Read();)
            _ = reader.ValueIsEscaped ? reader.GetString() : null;
    }

    private static string Normalize(string text) =>
        Encoding.UTF8.GetString(RdbModules.Normalize(Encoding.UTF8.GetBytes(text)));

    private static string TextOf(JsonNode? node) => Normalize(node!.ToJsonString());

    private static int DepthOf(JsonNode node) => node.Parent is null ? 0 : 1 + DepthOf(node.Parent);

    private static IEnumerable<JsonNode> ChildrenOf(JsonNode node) =>
        (node is JsonObject members ? members.Select(member => member.Value) : node as JsonArray ?? [])!;

    private static IEnumerable<JsonNode> Below(JsonNode node) => ChildrenOf(node).SelectMany(Below).Prepend(node);

    private static int? NumberOf(JsonNode? node) =>
        node?.GetValueKind() == JsonValueKind.Number ? node.Deserialize<int>() : null;

    private static void Merge(JsonNode target, JsonNode patch)
    {
        if (target is not JsonObject members || patch is not JsonObject changes)
        {
            target.ReplaceWith(patch.DeepClone());
            return;
        }
        foreach (var (name, value) in changes.Where(each => !members.TryAdd(each.Key, each.Value!.DeepClone())))
            Merge(members[name]!, value!);
    }

    private JsonNode NewValue(int size)
    {
        var count = _random.Next(Math.Min(size, _random.Next(2) == 0 ? 5 : 300) + 1);
        var children = Enumerable.Range(0, count).Select(_ => NewValue(size / (count + 1)));
        return _random.Next(size > 20 ? 3 : 0, 5) switch
        {
            0 => JsonValue.Create(_random.Next(-50, 50)),
            1 => JsonValue.Create(_random.Next(2) == 0),
            2 => JsonValue.Create(NewName() + new string('x', _random.Next(_random.Next(99) == 0 ? 6000 : 60))),
            3 => new JsonArray([.. children]),
            _ => new JsonObject(children.Select((child, i) =>
                KeyValuePair.Create(i < 9 ? NewName() : $"{i}", (JsonNode?)child)).DistinctBy(member => member.Key)),
        };
    }

    private string NewName() => s_names[_random.Next(s_names.Length)];

    private (string Path, List<JsonNode> Matches) NewPath(JsonNode root)
    {
        var (path, matches) = ("$", new List<JsonNode> { root });
        for (var left = _random.Next(1, 4); left > 0; left--)
        {
            var (descends, (text, select)) = (_random.Next(4) == 0, NewSelector(path == "$" ? 3 : 6));
            path += $"{(descends ? ".." : "")}[{text}]";
            matches = [.. (descends ? matches.SelectMany(Below) : matches).SelectMany(select).OfType<JsonNode>()];
        }
        return (path, matches);
    }

    private (string, Func<JsonNode, IEnumerable<JsonNode?>>) NewSelector(int kinds)
    {
        var (name, n) = (NewName(), _random.Next(1, 5));
        return _random.Next(kinds) switch
        {
            0 or 1 => ("*", ChildrenOf),
            2 => (JsonSerializer.Serialize(name), node => [(node as JsonObject)?[name]]),
            3 => ($"-{n}, 0", node => node is JsonArray all ? [all.ElementAtOrDefault(^n), all.FirstOrDefault()] : []),
            4 => ($"{n}:-1:2", node => (node as JsonArray ?? []).Take(n..^1).Where((_, i) => i % 2 == 0)),
            _ => ($"?(@ < {n} || @.a)",
                node => ChildrenOf(node).Where(each => NumberOf(each) < n || (each as JsonObject)?["a"] is not null)),
        };
    }

    private (string, object[], Action<JsonNode>) NewEdit(int size)
    {
        var value = NewValue(size);
        return _random.Next(7) switch
        {
            0 => ("json.set", [TextOf(value), "xx"], node => node.ReplaceWith(value.DeepClone())),
            1 => ("json.del", [], node =>
                _ = (node.Parent as JsonArray)?.Remove(node) ?? node.Parent!.AsObject().Remove(node.GetPropertyName())),
            2 => ("json.arrappend", [TextOf(value)], node => (node as JsonArray)?.Add(value.DeepClone())),
            3 => ("json.arrinsert", [0, TextOf(value)], node => (node as JsonArray)?.Insert(0, value.DeepClone())),
            4 => ("json.arrtrim", [2, -1], node =>
                (node as JsonArray)?.RemoveRange(0, Math.Min(2, node.AsArray().Count))),
            5 when size == 200 => ("json.merge", [TextOf(value)], node => Merge(node, value)),
            _ => ("json.numincrby", [99], node =>
                (NumberOf(node) is null ? null : node)?.ReplaceWith(NumberOf(node) + 99)),
        };
    }
}
