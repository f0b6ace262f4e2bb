using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ShardStore.Balancer;

/// <summary>The policy as JSON: <c>{"format":1,"mode":"predictive","limits":{"cooldownSeconds":900}}</c>. A field left
/// out has the preset's value or its default, an unknown one is refused, and every error names the field by its path.
/// Comments and trailing commas are accepted, since people write these files.</summary>
public static class PolicyDocument
{
    /// <summary>The shape this build writes. An older one is read, a newer one refused by name.</summary>
    public const int Format = 1;

    private static readonly JsonDocumentOptions s_reading = new()
    {
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
        MaxDepth = 16,
        AllowDuplicateProperties = false,
    };

    /// <summary>Fields without effect, which earlier releases have stored and printed with every policy.</summary>
    private static readonly (string Section, string Names)[] s_retired =
    [
        ("triggers", "reserve headroom clearance alarmMinutes holdMinutes errorCorrelation marginSeconds atOnceChance "
            + "replicaChance urgencyMin meanTolerance"),
        ("limits", "gapFractionMax leaderFloor replicaFloor concentrationMax"),
    ];

    public static BalancingPolicy Parse(string json)
    {
        var given = ReadObject(json);
        CheckFormat(given);
        RemoveRetired(given);
        // The generated reader fills fields that are left out with zeros, so the document is laid over the defaults.
        var merged = ToNode(PolicyPresets.Of(PresetOf(given)));
        Overlay(merged, given, "$");
        var policy = ReadPolicy(merged);
        PolicyChecks.Check(policy);
        return policy;
    }

    /// <summary>The tenants of a stored document. This skips the checks, which are slow for profiles.</summary>
    public static ImmutableArray<TenantRules> TenantsOf(string json) =>
        ReadObject(json)["tenants"] is not JsonArray { Count: > 0 } listed ? []
            : OverlayItems(ItemDefault("tenants")!, listed, "$.tenants")
                .Deserialize(PolicyJson.Default.ImmutableArrayTenantRules);

    /// <summary>The same for its load profiles.</summary>
    public static ImmutableArray<UsageProfile> ProfilesOf(string json) =>
        ReadObject(json)["profiles"] is not JsonArray { Count: > 0 } listed ? []
            : OverlayItems(ItemDefault("profiles")!, listed, "$.profiles")
                .Deserialize(PolicyJson.Default.ImmutableArrayUsageProfile);

    /// <summary>The same for its topology.</summary>
    public static TopologyRules TopologyOf(string json)
    {
        if (ReadObject(json)["topology"] is not JsonObject given)
            return TopologyRules.Default;
        var merged = JsonSerializer.SerializeToNode(TopologyRules.Default, PolicyJson.Default.TopologyRules)!;
        Overlay(merged.AsObject(), given, "$.topology");
        return merged.Deserialize(PolicyJson.Default.TopologyRules)!;
    }

    public static string Write(BalancingPolicy policy)
    {
        PolicyChecks.Check(policy);
        var document = new JsonObject { ["format"] = Format };
        foreach (var (name, value) in ToNode(policy))
            document[name] = value?.DeepClone();
        return document.ToJsonString(PolicyJson.Default.Options);
    }

    /// <summary>The value of the field <c>profiles</c>, unchecked.</summary>
    public static JsonArray ToNode(ImmutableArray<UsageProfile> profiles) =>
        JsonSerializer.SerializeToNode(profiles, PolicyJson.Default.ImmutableArrayUsageProfile)!.AsArray();

    /// <summary>The document as it is written, without defaults and unchecked.</summary>
    public static JsonObject ReadObject(string json)
    {
        try
        {
            return JsonNode.Parse(json, documentOptions: s_reading) as JsonObject
                ?? throw new PolicyException("$", "the document is not a JSON object");
        }
        catch (JsonException error)
        {
            throw new PolicyException("$", $"not valid JSON: {error.Message}");
        }
        catch (ArgumentException error)
        {
            // How the reader reports a name that is given twice.
            throw new PolicyException("$", error.Message);
        }
    }

    /// <summary>Returns the paths of the fields that the document had.</summary>
    public static string[] RemoveRetired(JsonObject given) =>
    [
        .. from retired in s_retired
           from name in retired.Names.Split(' ')
           where given[retired.Section] is JsonObject section && section.Remove(name)
           select $"$.{retired.Section}.{name}",
    ];

    private static string? PresetOf(JsonObject given) => given["preset"] switch
    {
        null => null,
        JsonValue value when value.TryGetValue(out string? name) => name,
        _ => throw new PolicyException("$.preset", $"must be one of {string.Join(", ", PolicyPresets.Names)}"),
    };

    private static void CheckFormat(JsonObject given)
    {
        var format = 0;
        if (given["format"] is not JsonValue value || !value.TryGetValue(out format))
            throw new PolicyException("$.format", $"is missing or not a whole number; set it to {Format}");
        if (format is < 1 or > Format)
            throw new PolicyException("$.format", $"{format} is not known to this release; use {Format}");
        given.Remove("format");
    }

    private static void Overlay(JsonObject target, JsonObject given, string path)
    {
        foreach (var (name, value) in given)
        {
            var here = $"{path}.{name}";
            if (!target.ContainsKey(name))
            {
                var allowed = string.Join(", ", target.Select(field => field.Key));
                throw new PolicyException(here, $"is not a known field; the fields here are {allowed}");
            }
            if (ItemDefault(name) is { } item)
                target[name] = OverlayItems(item, value, here);
            else if (target[name] is not JsonObject inner)
                target[name] = value?.DeepClone();
            else if (value is JsonObject part)
                Overlay(inner, part, here);
            else
                throw new PolicyException(here, "must be an object");
        }
    }

    /// <summary>What an object of a list has where it is silent; null for a field that is no list of objects.</summary>
    internal static JsonNode? ItemDefault(string name) => name switch
    {
        "profiles" => JsonSerializer.SerializeToNode(new UsageProfile(), PolicyJson.Default.UsageProfile),
        "tenants" => JsonSerializer.SerializeToNode(new TenantRules(), PolicyJson.Default.TenantRules),
        "windows" => JsonSerializer.SerializeToNode(new UsageWindow(), PolicyJson.Default.UsageWindow),
        "events" => JsonSerializer.SerializeToNode(new UsageEvent(), PolicyJson.Default.UsageEvent),
        "clientSubnets" => JsonSerializer.SerializeToNode(new ClientSubnet(), PolicyJson.Default.ClientSubnet),
        "quietHours" => JsonSerializer.SerializeToNode(new QuietWindow(), PolicyJson.Default.QuietWindow),
        _ => null,
    };

    private static JsonArray OverlayItems(JsonNode item, JsonNode? given, string path)
    {
        if (given is not JsonArray list)
            throw new PolicyException(path, "must be a list");
        var items = new JsonArray();
        for (var i = 0; i < list.Count; i++)
        {
            if (list[i] is not JsonObject part)
                throw new PolicyException($"{path}[{i}]", "must be an object");
            var merged = (JsonObject)item.DeepClone();
            Overlay(merged, part, $"{path}[{i}]");
            items.Add((JsonNode)merged);
        }
        return items;
    }

    private static BalancingPolicy ReadPolicy(JsonObject merged)
    {
        try
        {
            return merged.Deserialize(PolicyJson.Default.BalancingPolicy)
                ?? throw new PolicyException("$", "the document is empty");
        }
        catch (JsonException error)
        {
            throw new PolicyException(error.Path ?? "$", "has a value of the wrong type" + Allowed(error.Path));
        }
    }

    private static string Allowed(string? path) => path switch
    {
        "$.mode" => Words<BalancerMode>(),
        "$.execution" => Words<ExecutionMode>(),
        "$.learning" => Words<LearningMode>(),
        "$.splits" => Words<SplitMode>(),
        "$.scaling.mode" => Words<ScalingMode>(),
        not null when path.StartsWith("$.topology.leaderZones", StringComparison.Ordinal) =>
            "; use groups of zones in order of preference, such as [[\"a\", \"b\"], [\"c\"]]",
        not null when path.EndsWith(".excess", StringComparison.Ordinal) => Words<ExcessMode>(),
        _ => "",
    };

    private static string Words<T>()
        where T : struct, Enum => $"; use one of {string.Join(", ", Enum.GetNames<T>()).ToLowerInvariant()}";

    /// <summary>All fields, those that have their default too.</summary>
    internal static JsonObject ToNode(BalancingPolicy policy) =>
        (JsonObject)JsonSerializer.SerializeToNode(policy, PolicyJson.Default.BalancingPolicy)!;
}
