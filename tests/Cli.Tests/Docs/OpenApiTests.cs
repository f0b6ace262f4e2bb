using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Cli.Tests.Docs;

public sealed class OpenApiTests
{
    private static readonly JsonSerializerOptions Readable = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    [Fact]
    public async Task Generated_OpenAPI_document_has_every_route_with_its_real_request_and_response()
    {
        var cluster = new TestCluster();
        await using var bench = await AdminBench.StartAsync(new TestSource(cluster, 1)
        {
            Users = UserDirectory.Alone(AllCommands.Table, ApiRecorder.Password),
            Conflict = Node.Interfaces.Admin.ClusterConflict.WithOlder("n1 at 10.0.0.1:7101"),
        });
        var recorder = new ApiRecorder(bench);
        await new ApiWalkthrough(cluster, recorder).RunAsync();
        var path = GeneratedDocs.PathOf("openapi.json");
        var document = new OpenApiDocument(JsonNode.Parse(await File.ReadAllTextAsync(path)))
            .Build((await bench.TextAsync("/api")).Text, recorder.Calls);
        if (GeneratedDocs.IsWriting)
            await File.WriteAllTextAsync(path, document.ToJsonString(Readable) + "\n");
        var stored = JsonNode.Parse(await File.ReadAllTextAsync(path));
        Assert.True(JsonNode.DeepEquals(WithoutExamples(stored), WithoutExamples(document)), GeneratedDocs.Advice);
        var undescribed = document["components"]!["schemas"]!.AsObject()
            .SelectMany(schema => schema.Value!["properties"]!.AsObject())
            .Where(field => (string?)field.Value!["description"] == OpenApiSchemas.MissingDescription);
        Assert.Empty(undescribed.Select(field => field.Value!.GetPath()));
    }

    /// <summary>Examples contain values that change from run to run, such as tokens.</summary>
    private static JsonNode? WithoutExamples(JsonNode? node) => node is JsonObject fields
        ? new JsonObject(fields.Where(field => field.Key != "example")
            .Select(field => KeyValuePair.Create(field.Key, WithoutExamples(field.Value))))
        : node?.DeepClone();
}
