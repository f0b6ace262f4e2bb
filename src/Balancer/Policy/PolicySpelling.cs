using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ShardStore.Balancer;

/// <summary>Fields of a policy as people type them, such as cooldown_seconds, become those of the document. What is no
/// field stays, for <see cref="PolicyDocument"/> to refuse.</summary>
public static class PolicySpelling
{
    /// <summary>Beyond it a double skips whole numbers.</summary>
    private const double WholeMax = 1L << 53;

    public static string Of(string json)
    {
        var given = PolicyDocument.ReadObject(json);
        var known = PolicyDocument.ToNode(BalancingPolicy.Default);
        known["format"] = PolicyDocument.Format;
        return PolicyTimes.Standardize(Spelled(given, known, "$").ToJsonString(PolicyJson.Default.Options));
    }

    private static JsonObject Spelled(JsonObject given, JsonObject known, string path)
    {
        var names = known.ToDictionary(field => Plain(field.Key), field => field.Key);
        var spelled = new JsonObject();
        foreach (var (typed, value) in given)
        {
            var name = names.GetValueOrDefault(Plain(typed), typed);
            var isNew = spelled.TryAdd(name, value switch
            {
                JsonObject part when known[name] is JsonObject inner => Spelled(part, inner, $"{path}.{name}"),
                JsonArray list when PolicyDocument.ItemDefault(name) is JsonObject item =>
                    new JsonArray([.. list.Select((one, i) =>
                        one is JsonObject part ? Spelled(part, item, $"{path}.{name}[{i}]") : one?.DeepClone())]),
                // A zone by itself is a group of one.
                JsonArray groups when name == "leaderZones" => new JsonArray([.. groups.Select(
                    group => group is JsonValue ? new JsonArray(group.DeepClone()) : group?.DeepClone())]),
                JsonValue number when known[name]?.GetValueKind() == JsonValueKind.Number =>
                    Number(number, $"{path}.{name}"),
                // At the top all texts are words of ours; below, some are names that people chose.
                JsonValue text when (path == "$" || name == "excess") && text.TryGetValue(out string? word) =>
                    word.Trim().ToLowerInvariant(),
                _ => value?.DeepClone(),
            });
            if (!isNew)
                throw new PolicyException($"{path}.{name}", $"is given twice, the second time as '{typed}'");
        }
        return spelled;
    }

    /// <summary>"900" and 900.0 are 900.</summary>
    private static JsonNode Number(JsonValue given, string path)
    {
        var text = given.GetValueKind() == JsonValueKind.String ? given.GetValue<string>() : given.ToJsonString();
        if (!double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number))
            throw new PolicyException(path, $"'{text}' is not a number");
        return number == Math.Floor(number) && Math.Abs(number) < WholeMax ? (long)number : number;
    }

    private static string Plain(string name) =>
        name.Replace("_", "", StringComparison.Ordinal).Replace("-", "", StringComparison.Ordinal).ToLowerInvariant();
}
