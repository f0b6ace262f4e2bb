using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Tests.Docs;

/// <summary>Derives named schemas from the serializer's metadata. JsonSchemaExporter would inline every type, and code
/// generators need one named component per contract.</summary>
/// <param name="stored">The schemas of the stored document. The descriptions of fields are written there by hand and
/// are carried over.</param>
internal sealed class OpenApiSchemas(JsonNode? stored)
{
    public const string MissingDescription = "?";

    private readonly SortedDictionary<string, JsonNode?> _components = new(StringComparer.Ordinal);

    public JsonObject Components => new(_components);

    public JsonObject Of(Type type)
    {
        if (Nullable.GetUnderlyingType(type) is { } underlying)
            return Of(underlying);
        if (Primitive(type) is { } primitive)
            return primitive;
        var contract = AdminJson.Default.Options.GetTypeInfo(type);
        if (contract.Kind == JsonTypeInfoKind.Enumerable)
        {
            var element = contract.ElementType!;
            var items = Nullable.GetUnderlyingType(element) is null ? Of(element) : OrNull(Of(element));
            return new JsonObject { ["type"] = "array", ["items"] = items };
        }
        if (contract.Kind == JsonTypeInfoKind.Dictionary)
            return new JsonObject { ["type"] = "object", ["additionalProperties"] = Of(contract.ElementType!) };
        if (_components.TryAdd(type.Name, null))
            _components[type.Name] = ObjectOf(contract);
        return new JsonObject { ["$ref"] = $"#/components/schemas/{type.Name}" };
    }

    private JsonObject ObjectOf(JsonTypeInfo contract)
    {
        Assert.True(contract.Kind == JsonTypeInfoKind.Object, $"{contract.Type} has no OpenAPI mapping");
        var properties = new JsonObject();
        var required = new JsonArray();
        var described = stored?[contract.Type.Name]?["properties"];
        foreach (var property in contract.Properties.Where(property => property.Get is not null))
        {
            // Null values are omitted, except where a contract overrides that.
            var isNullWritten = property.AttributeProvider?.IsDefined(
                typeof(JsonIgnoreAttribute), inherit: false) == true;
            var schema = Of(property.PropertyType);
            schema = isNullWritten && property.IsGetNullable ? OrNull(schema) : schema;
            schema["description"] =
                (string?)described?[property.Name]?["description"] ?? MissingDescription;
            properties[property.Name] = schema;
            var isNeeded = property.IsRequired || property.AssociatedParameter is
            { IsMemberInitializer: false, HasDefaultValue: false };
            if (isNeeded && !property.IsGetNullable)
                required.Add(property.Name);
        }
        return new JsonObject { ["type"] = "object", ["required"] = required, ["properties"] = properties };
    }

    private static JsonObject OrNull(JsonObject schema) =>
        new() { ["anyOf"] = new JsonArray(schema, new JsonObject { ["type"] = "null" }) };

    private static JsonObject? Primitive(Type type) => Type.GetTypeCode(type) switch
    {
        _ when type == typeof(JsonElement) => new() { ["type"] = "object" },
        _ when type == typeof(byte[]) => new() { ["type"] = "string", ["contentEncoding"] = "base64" },
        TypeCode.String => new() { ["type"] = "string" },
        TypeCode.Boolean => new() { ["type"] = "boolean" },
        TypeCode.Int32 => new() { ["type"] = "integer", ["format"] = "int32" },
        TypeCode.Int64 or TypeCode.UInt32 => new() { ["type"] = "integer", ["format"] = "int64" },
        TypeCode.UInt64 => new() { ["type"] = "integer", ["format"] = "uint64" },
        TypeCode.Single or TypeCode.Double => new() { ["type"] = "number" },
        _ => null,
    };
}
