using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Tests.Upgrade;

/// <summary>Finds by reflection what a node may store or send: commands, JSON fields, tags and format versions.
/// </summary>
internal static class FormatInventory
{
    private const BindingFlags Constants = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Type[] s_types =
    [
        .. new[] { typeof(MetaState), typeof(CommandLevel), typeof(KeySpace), typeof(RaftRole) }
            .SelectMany(type => type.Assembly.GetTypes()),
    ];

    public static IEnumerable<string> Elements() =>
        ShardCommands.Table.WithSubcommands.Where(spec => spec.RunsOnShard).Select(spec => $"command {spec.Name}")
            .Concat(JsonFields(MetaJson.Default)).Concat(JsonFields(ControlJson.Default))
            .Concat(typeof(EventTypes).GetFields().Select(field => $"event {field.GetRawConstantValue()}"))
            .Concat(Tags()).Concat(Versions())
            .Distinct().Order(StringComparer.Ordinal);

    private static IEnumerable<string> JsonFields(JsonSerializerContext context) =>
        from property in context.GetType().GetProperties()
        where property.PropertyType.IsAssignableTo(typeof(JsonTypeInfo))
        let json = (JsonTypeInfo)property.GetValue(context)!
        where json.Kind == JsonTypeInfoKind.Object
        from name in json.Properties.Where(field => field.Get is not null).Select(field => $".{field.Name}").Append("")
        select $"json {json.Type.Name}{name}";

    /// <summary>Enums that are stored or sent as numbers have a size of one byte.</summary>
    private static IEnumerable<string> Tags() =>
        from type in s_types
        where type.IsEnum && Enum.GetUnderlyingType(type) == typeof(byte)
        from value in Enum.GetValuesAsUnderlyingType(type).Cast<byte>()
        select $"tag {type.Name} {value}";

    private static IEnumerable<string> Versions() =>
        from type in s_types
        from field in type.GetFields(Constants)
        where field is { IsLiteral: true } && !type.IsEnum && field.GetRawConstantValue() is byte or int
            && (field.Name.Contains("Version", StringComparison.Ordinal)
                || field.Name.StartsWith("Format", StringComparison.Ordinal))
        select $"version {type.Name} {field.GetRawConstantValue()}";
}
