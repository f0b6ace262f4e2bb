using ShardStore.Cli.Settings;
using ShardStore.Node;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Cli.Ctl;

/// <summary>Arguments without a name, checked like options.</summary>
internal static class Arguments
{
    public static readonly Setting<int> Shard =
        SettingKinds.Whole("shard", "shard", 0, (1, ShardMap.ShardIdMax), "Shard number.");

    public static readonly Setting<string> Node = SettingKinds.Name("node", "Name of the node, as in `ctl nodes`.");

    public static readonly Setting<int> Recommendation = SettingKinds.Whole(
        "id", "number", 0, (1, int.MaxValue), "Recommendation id, as shown by `ctl recommendations`.");

    public static T Get<T>(Setting<T> setting, string? text) =>
        setting.Parse(text ?? "") is { } parsed
            ? parsed.Value
            : throw new UsageException($"{setting.Name.ToUpperInvariant()} '{text}': must be {setting.Allowed}");
}
