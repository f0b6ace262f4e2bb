// Uses the JSON and Bloom filter APIs of NRedisStack in both protocols, on each port among the arguments. It is a
// program of its own, because it needs a newer StackExchange.Redis than the tests have.
#:package NRedisStack@1.8.0
#:property PublishAot=false
using System.Runtime.CompilerServices;
using NRedisStack;
using NRedisStack.RedisStackCommands;
using StackExchange.Redis;

foreach (var options in args.SelectMany(port => new[] { $"{port},protocol=resp2", $"{port},protocol=resp3" }))
{
    using var connection = ConnectionMultiplexer.Connect($"127.0.0.1:{options},connectTimeout=60000,syncTimeout=60000");
    var (json, bloom) = (connection.GetDatabase().JSON(), connection.GetDatabase().BF());
    var (key, other, filter) = ($"{{{options}}}doc", $"{{{options}}}other", $"{options}:filter");

    Check(json.Set(key, "$", new User("Zoë", 1, ["a"], true)));
    Check(json.MSet([new(other, "$", new { Visits = 7 })]) && json.Merge(key, "$", new { Name = "Ada" }));
    Check(json.NumIncrby(key, "$.Visits", 2) is [3]);
    Check(json.ArrAppend(key, "$.Tags", "b", "c") is [3] && json.ArrIndex(key, "$.Tags", "b") is [1]);
    Check($"{json.ArrPop(key, "$.Tags")[0]}" == "\"c\"" && json.StrAppend(key, "!", "$.Name") is [4]);
    Check(json.Toggle(key, "$.IsOn") is [false] && json.Type(key, "$.Tags") is [JsonType.ARRAY]);
    Check(json.Get<User>(key) is ("Ada!", 3, ["a", "b"], false));
    Check(string.Concat(json.MGet([key, other], "$.Visits").AsEnumerable()) == "[3][7]");
    Check(json.ObjKeys(key, "$").Single().Count == 4 && json.DebugMemory(key) > 0 && json.Del(key) == 1);

    Check(bloom.Reserve(filter, 0.001, 2) && bloom.Add(filter, "a"));
    Check(bloom.MAdd(filter, "a", "b", "c") is [false, true, true]);
    Check(bloom.Info(filter) is { Capacity: 6, NumberOfFilters: 2 } && bloom.Card(filter) == 3);
    for (var chunk = bloom.ScanDump(filter, 0); chunk.Item1 != 0; chunk = bloom.ScanDump(filter, chunk.Item1))
        Check(bloom.LoadChunk(key, chunk.Item1, chunk.Item2));
    Check(bloom.MExists(key, ["c", "z"]) is [true, false]);
}

static void Check(bool holds, [CallerArgumentExpression(nameof(holds))] string text = "")
{
    if (!holds)
        throw new InvalidOperationException(text);
}

internal sealed record User(string Name, int Visits, string[] Tags, bool IsOn);
