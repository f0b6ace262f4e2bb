namespace ShardStore.Engine.Tests;

public sealed class JsonCommandTests
{
    private const string Shop = """
        {"limit":10,"items":[{"name":"pen","price":2.5,"tags":["a"]},{"name":"Ink","price":12},{"name":"pad",
        "price":10.0,"sold":true}],"a b":{"é\n":1},"n":[0,1,2,3,4]}
        """;

    [Theory]
    [InlineData("$.items[*].name", """["pen","Ink","pad"]""")]
    [InlineData("$..price", "[2.5,12,10.0]")]
    [InlineData("items[-1].name", "\"pad\"")]
    [InlineData("..price", "2.5")]
    [InlineData(".[\"a b\"]['\\u00e9\\n']", "1")]
    [InlineData("$.n[3,0,9,-2]", "[3,0,3]")]
    [InlineData("$.n[1:-1]", "[1,2,3]")]
    [InlineData("$.n.[::2]", "[0,2,4]")]
    [InlineData("$.n[3::-2]", "[3,1]")]
    [InlineData("$.n[?(@ > 1 && @ != 3 || @ == 0)]", "[0,2,4]")]
    [InlineData("$.items[?(@.price==$.limit)].name", """["pad"]""")]
    [InlineData("$.items[?(@.sold)].name", """["pad"]""")]
    [InlineData("$.items[?!(@.sold || @.tags)].name", """["Ink"]""")]
    [InlineData("$.items[?(@.tags[?(@=='a')])].name", """["pen"]""")]
    [InlineData("$.items[?(@.tags==[\"a\"])].name", """["pen"]""")]
    [InlineData("$.items[?(@.name =~ '(?i)^i\\w+')].price", "[12]")]
    [InlineData("$.items[?(@.name < 5)]", "[]")]
    [InlineData(".absent", "ERR Path '$.absent' does not exist")]
    [InlineData("$.n[1", "ERR JSON path error: Error occurred on position 6 of '$.n[1', expected ']'")]
    public void Paths_select_values(string path, string expected)
    {
        var shard = new Replicas();
        shard.Call("json.set", "k", "$", Shop);
        Assert.Equal(expected, shard.Call("json.get", "k", path).Text);
    }

    [Theory]
    [InlineData("[9223372036854775807,-9223372036854775808,18446744073709551615]", null)]
    [InlineData("[1E2, 1.50, -0, 0e1, 1e15, 1e16, 12e-6, 1e-6]",
        "[100.0,1.5,-0.0,0.0,1000000000000000.0,1e16,0.000012,1e-6]")]
    [InlineData("""{"b":1,"a":{"x":1,"x":2},"\u0062":3}""", """{"b":3,"a":{"x":2}}""")]
    [InlineData("""["\/\ud83d\ude00\u000A\u001F"]""", """["/😀\n\u001f"]""")]
    [InlineData("hello", "ERR expected value at line 1 column 1")]
    [InlineData("[1,\n2", "ERR EOF while parsing a list at line 2 column 1")]
    [InlineData("1e999", "ERR number out of range at line 1 column 5")]
    [InlineData("\"\\ud83d\"", "ERR invalid escape at line 1 column 3")]
    public void Text_is_normalized_or_rejected(string text, string? expected)
    {
        var shard = new Replicas();
        var reply = shard.Call("json.set", "k", "$", text);
        Assert.Equal(expected ?? text, (reply.IsError ? reply : shard.Call("json.get", "k")).Text);
    }

    [Fact]
    public void Set_and_merge_follow_their_conditions() => Script.Run(
        """
        json.set k .a 1 -> -ERR new objects must be created at the root
        json.set k $ {} xx -> nil
        json.set k $ [] -> +OK
        expire k 100 -> :1
        json.set k $ '{"z":{"z":1}}' -> +OK
        ttl k -> :100
        type k -> +ReJSON-RL
        json.set k $.z 1 nx -> nil
        json.set k $.a.b 1 -> nil
        json.set k $..a 1 -> -ERR wrong static path
        json.set k $.z[0] 1 -> -ERR array index out of range
        json.set k $..z [] -> +OK
        json.mset k $.a 1 other $.a 1 -> -ERR new objects must be created at the root
        json.merge k $ '{"b":{"c":null,"d":1},"e":2}' -> +OK
        json.merge k $.e null -> +OK
        json.get k indent _ newline / space ~ -> "{/_"z":~[],/_"b":~{/__"d":~1/_}/}"
        json.get k .z $.b.d .z -> "{".z":[[]],"$.b.d":[1]}"
        json.mget k other .b -> ["{"d":1}", nil]
        json.resp k -> [+{, "z", [+[], "b", [+{, "d", :1]]
        json.del k -> :1
        exists k -> :0
        """);

    [Fact]
    public void Edits_reply_for_each_match_and_change_all_or_none() => Script.Run(
        """
        json.set k $ '{"a":[1,{"a":[]}],"b":{"a":2},"c":{"a":"x"},"d":{"a":true},"max":9223372036854775807}' -> +OK
        json.arrinsert k $..a 1 0 -> -ERR index out of bounds
        json.arrinsert k $..a 0 7 8 -> [:4, :2, nil, nil, nil]
        json.arrindex k $..a 8 -> [:1, :1, nil, nil, nil]
        json.arrpop k ..a 0 -> "7"
        json.numincrby k $..* 1 -> -ERR numeric overflow
        json.nummultby k $..a 2.5 -> "[null,null,5.0,null,null]"
        json.numpowby k .b.a -2 -> "0.04"
        json.numincrby k .max -1 -> "9223372036854775806"
        json.strappend k $..a '"\n"' -> [nil, nil, nil, :2, nil]
        json.toggle k .d.a -> "false"
        json.toggle k .c -> -ERR Path '$.c' does not exist or not a bool
        json.strlen k .a -> -WRONGTYPE wrong type of path value - expected string but found array
        json.get k $.*.a $.a -> "{"$.*.a":[0.04,"x\n",false],"$.a":[[8,1,{"a":[8]}]]}"
        json.clear k $..a -> :2
        json.del k $..a -> :4
        json.objkeys k -> ["b", "c", "d", "max"]
        json.debug fields k -> :4
        """);

    [Theory]
    [InlineData("json.numincrby k $[*] 1", "*3\r\n:2\r\n,1.5\r\n_")]
    [InlineData("json.numincrby k [0] 1", "*1\r\n:2")]
    [InlineData("json.type k $[0]", "*1\r\n*1\r\n$7\r\ninteger")]
    [InlineData("json.type absent", "*1\r\n_")]
    public void Resp3_has_its_own_replies(string line, string expected)
    {
        var shard = new Replicas();
        shard.Write("json.set k $ [1,0.5,null]");
        Assert.Equal(expected, shard.Write([Replicas.Request(line, protocol: 3)])[0]);
    }

    [Fact]
    public void Input_past_the_limits_is_rejected_and_changes_nothing()
    {
        var (shard, deepest) = (new Replicas(), new string('[', 128) + new string(']', 128));
        Assert.Equal("OK", shard.Call("json.set", "deep", "$", deepest).Text);
        shard.Call("json.set", "wide", "$", $"[{string.Join(',', Enumerable.Range(0, 1000))}]");
        var before = shard.Leader.Store.ContentHash;
        (string Error, object[] Words)[] cases =
        [
            ("128 levels", ["json.set", "k", "$", new string('[', 1_000_000)]),
            ("128 levels", ["json.arrappend", "deep", "$..*", "[]"]),
            ("28 MiB", ["json.set", "wide", "$[*]", $"\"{new string('x', 30_000)}\""]),
            ("too often", ["json.del", "deep", "$..*..*..*..*..*..x"]),
            ("narrower path", ["json.del", "deep", "$..*..*..*"]),
            ("longer than", ["json.get", "deep", new string('a', 70_000)]),
            ("parentheses", ["json.get", "deep", "$[?" + new string('(', 60_000)]),
            ("filters", ["json.get", "deep", "$" + string.Concat(Enumerable.Repeat("[?@", 9))]),
        ];
        Assert.All(cases, each => Assert.Contains(each.Error, shard.Call(each.Words).Text, StringComparison.Ordinal));
        Assert.Equal(before, shard.Leader.Store.ContentHash);
    }

    [Fact]
    public void A_change_to_a_large_document_writes_a_few_pages_and_replacing_it_frees_all()
    {
        var shard = new Replicas();
        var members = Enumerable.Range(0, 20_000).Select(i => $"\"user{i}\":{{\"visits\":{i}}}");
        shard.Call("json.set", "k", "$", $"[{{{string.Join(',', members)}}},[{string.Join(',', new int[50_000])}]]");
        string[] changes =
            ["numincrby k $[0].user777.visits 1", "set k $[0].new 1", "del k $[0].user9", "arrinsert k $[1] 7777 1"];
        Assert.All(changes, change => Assert.InRange(shard.BytesWrittenBy("json." + change), 1, 16_000));
        shard.Write("json.set k $ 1");
        for (var steps = 0; shard.Expire(); steps++)
            Assert.InRange(steps, 0, 1000);
        Assert.InRange(shard.Leader.Store.LiveBytes, 1, 200);
    }

    [Fact]
    public void Every_element_of_a_dense_array_is_found_by_its_index()
    {
        var shard = new Replicas();
        var elements = Enumerable.Range(0, 600).Select(i => i == 300 ? "[1,2]" : $"{i % 13}");
        shard.Call("json.set", "k", "$", $"[{string.Join(',', elements)}]");
        Assert.Equal($"[{string.Join(',', elements.Reverse())}]", shard.Call("json.get", "k", "$[::-1]").Text);
    }

    [Fact]
    public void A_payload_is_rejected_until_the_upgrade_is_finalized()
    {
        var shard = new Replicas();
        shard.Write("json.set k $ 1");
        var payload = string.Concat(shard.Call("dump", "k").Bytes.ToArray().Select(part => $"\\x{part:x2}"));
        Assert.Equal("-ERR Bad data format: values of RDB type 7 are not supported",
            shard.WriteAt(CommandLevel.Release12, $"restore copy 0 \"{payload}\""));
        Assert.Equal("+OK", shard.WriteAt(CommandLevel.Release13, $"restore copy 0 \"{payload}\""));
    }
}
