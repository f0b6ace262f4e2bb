using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Tests.Docs;

/// <summary>Builds docs/openapi.json from the routes that GET /api lists and from one real call of each.</summary>
internal sealed class OpenApiDocument(JsonNode? stored)
{
    private const int ExampleItemsMax = 2;
    private const int ExampleCharactersMax = 400;

    private const string Head = """
        {
          "openapi": "3.1.0",
          "info": { "title": "ShardStore admin API", "version": "v1" },
          "servers": [{ "url": "http://127.0.0.1:8001" }],
          "security": [{ "basic": [] }, { "bearer": [] }, {}],
          "paths": {},
          "components": {
            "securitySchemes": {
              "basic": { "type": "http", "scheme": "basic" },
              "bearer": { "type": "http", "scheme": "bearer", "bearerFormat": "USER.PASSWORD" }
            },
            "responses": { "Problem": { "description": "The request failed. The detail field gives the reason." } }
          }
        }
        """;

    private const string Description = "Every node serves this API on its admin address. Authentication is required if "
        + "the default user has a password. Field names include their unit, a share is a fraction where 1 means 100%, "
        + "and fields without a value are omitted. Arrays in the examples are shortened.";

    private readonly OpenApiSchemas _schemas = new(stored?["components"]?["schemas"]);

    public JsonObject Build(string indexPage, IReadOnlyList<ApiCall> calls)
    {
        var routes = Regex.Matches(indexPage, @"<tr><td>(\w+)<td>(?:<a[^>]*>)?(/[^<]*)(?:</a>)?<td>([^<]*)<td>(.*)")
            .Select(row => new Route(
                row.Groups[1].Value, row.Groups[2].Value, WebUtility.HtmlDecode(row.Groups[3].Value),
                row.Groups[4].Value)).ToList();
        Assert.Equal(Regex.Count(indexPage, "<tr>"), routes.Count);
        // As in ASP.NET Core, a literal segment wins over a parameter.
        var examples = calls.ToLookup(call => routes.Where(route => route.Matches(call))
            .MinBy(route => route.Path.Count(letter => letter == '{')));
        var document = JsonNode.Parse(Head)!.AsObject();
        document["info"]!["description"] = Description;
        foreach (var route in routes)
        {
            Assert.True(examples.Contains(route), $"Add a call of {route.Method} {route.Path} to ApiWalkthrough.");
            var item = document["paths"]![route.Path] ??= new JsonObject();
            item[route.Method.ToLowerInvariant()] = Operation(route, examples[route].First());
        }
        var components = document["components"]!;
        components["responses"]!["Problem"]!["content"] = Content(ProblemView.ContentType, typeof(ProblemView), null);
        components["schemas"] = _schemas.Components;
        return document;
    }

    private JsonObject Operation(Route route, ApiCall call)
    {
        // A summary lists its query parameters as "?name=FORM&name=FORM".
        var parts = route.Help.Split(": ?");
        var operation = new JsonObject
        {
            ["operationId"] = route.Method.ToLowerInvariant() + string.Concat(
                Regex.Matches(route.Path.Replace("/api/v1", "").Replace("{", "by/"), "[a-z]+")
                    .Select(word => char.ToUpperInvariant(word.Value[0]) + word.Value[1..])),
            ["summary"] = parts[0].TrimEnd('.') + ".",
            ["description"] = route.Role.Length > 0 ? $"Requires the {route.Role} role." : "Requires no login.",
            ["parameters"] = new JsonArray([.. PathParameters(route, call), .. parts.Skip(1).SelectMany(Query)]),
        };
        if (route.Role.Length == 0)
            operation["security"] = new JsonArray();
        if (call.RequestType is { } request)
        {
            var content = Content("application/json", request, call.Request);
            operation["requestBody"] = new JsonObject { ["content"] = content };
        }
        var success = new JsonObject { ["description"] = ((HttpStatusCode)call.Status).ToString() };
        if (call.ContentType is { } contentType)
            success["content"] = Content(contentType, call.ResponseType, call.Response);
        operation["responses"] = new JsonObject
        {
            [$"{call.Status}"] = success,
            ["default"] = new JsonObject { ["$ref"] = "#/components/responses/Problem" },
        };
        if (call.ContentType == "text/plain" && route.Role.Length == 0)
            operation["responses"]!["503"] = new JsonObject { ["description"] = "The reason why the check failed." };
        return operation;
    }

    private static IEnumerable<JsonNode> PathParameters(Route route, ApiCall call) =>
        route.Path.Split('/').Zip(call.Path.Split('/')).Where(pair => pair.First.StartsWith('{')).Select(pair =>
            new JsonObject
            {
                ["name"] = pair.First.Trim('{', '}'),
                ["in"] = "path",
                ["required"] = true,
                ["schema"] = new JsonObject { ["type"] = pair.First == "{name}" ? "string" : "integer" },
                ["example"] = pair.First == "{name}" ? pair.Second : JsonNode.Parse(pair.Second),
            });

    private static IEnumerable<JsonNode> Query(string query) => query.Split('&').Select(pair => pair.Split('='))
        .Select(pair => new JsonObject
        {
            ["name"] = pair[0],
            ["in"] = "query",
            ["description"] = pair[1],
            ["schema"] = new JsonObject { ["type"] = pair[1].ContainsAny('|', ',') ? "string" : "integer" },
        });

    private JsonObject Content(string contentType, Type? type, JsonNode? example)
    {
        var media = new JsonObject();
        if (type is not null)
            media["schema"] = _schemas.Of(type);
        if (example is not null)
            media["example"] = Shortened(example);
        return new JsonObject { [contentType] = media };
    }

    private static JsonNode? Shortened(JsonNode? node) => node switch
    {
        JsonArray items => new JsonArray([.. items.Take(items is [JsonObject, ..] ? 1 : ExampleItemsMax)
            .Select(Shortened)]),
        JsonObject fields => new JsonObject(
            fields.Select(field => KeyValuePair.Create(field.Key, Shortened(field.Value)))),
        JsonValue when node.ToString() is { Length: > ExampleCharactersMax } text => text[..32] + "…",
        _ => node?.DeepClone(),
    };

    private sealed record Route(string Method, string Path, string Help, string Role)
    {
        public bool Matches(ApiCall call) =>
            call.Method == Method && Regex.IsMatch(call.Path, $"^{Regex.Replace(Path, @"\{\w+\}", "[^/]+")}$");
    }
}
