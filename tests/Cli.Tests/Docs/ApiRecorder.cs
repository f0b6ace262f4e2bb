using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Cli.Tests.Docs;

/// <summary>One successful call of the admin API. The types are null where there is no JSON contract.</summary>
internal sealed record ApiCall(string Method, string Path, int Status)
{
    public Type? RequestType { get; init; }
    public JsonNode? Request { get; init; }
    public string? ContentType { get; init; }
    public Type? ResponseType { get; init; }
    public JsonNode? Response { get; init; }
}

/// <summary>Calls the admin API and checks that each response has exactly the type that the caller declares.</summary>
internal sealed class ApiRecorder(AdminBench bench)
{
    public const string Password = "secret";

    private static readonly JsonSerializerOptions Strict = new(AdminJson.Default.Options)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    public List<ApiCall> Calls { get; } = [];

    public Task GetAsync<TResponse>(string path) => CallAsync<TResponse>(HttpMethod.Get, path);

    public Task CallAsync<TResponse>(HttpMethod method, string path, object? body = null) =>
        CallAsync(method, $"/api/v1/{path}", body, typeof(TResponse));

    /// <summary>For a response that is empty or is not one of the JSON contracts.</summary>
    public Task CallAsync(HttpMethod method, string path) => CallAsync(method, path, null, null);

    /// <summary>For a route that needs real nodes, and that the cluster tests call.</summary>
    public void Declare(HttpMethod method, string path, object? body, object? response) =>
        Calls.Add(new ApiCall(method.Method, $"/api/v1/{path}", response is null ? 204 : 200)
        {
            RequestType = body?.GetType(),
            Request = ToJson(body),
            ContentType = response is null ? null : "application/json",
            ResponseType = response?.GetType(),
            Response = ToJson(response),
        });

    private static JsonNode? ToJson(object? value) =>
        value is null ? null : JsonSerializer.SerializeToNode(value, value.GetType(), AdminJson.Default);

    private async Task CallAsync(HttpMethod method, string path, object? body, Type? responseType)
    {
        var request = ToJson(body);
        using var response = await bench.SendAsync(
            method, path, request?.ToJsonString(), UsersBench.HeadersOf($"default:{Password}"));
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{method} {path}: {text}");
        if (responseType is not null)
            Assert.NotNull(JsonSerializer.Deserialize(text, responseType, Strict));
        Calls.Add(new ApiCall(method.Method, path.Split('?')[0], (int)response.StatusCode)
        {
            RequestType = body?.GetType(),
            Request = request,
            ContentType = response.Content.Headers.ContentType?.MediaType,
            ResponseType = responseType,
            Response = responseType is null ? null : JsonNode.Parse(text),
        });
    }
}
