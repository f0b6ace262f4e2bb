using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Control.Scaling;

/// <summary>Calls the Kubernetes API with a service account. Its token and CA rotate, so each request reads them again.
/// The official client would add 12 MB to the program for three requests.</summary>
internal sealed class KubernetesApi(KubernetesOptions options)
{
    private const string ZoneLabel = "topology.kubernetes.io/zone";
    private const string RegionLabel = "topology.kubernetes.io/region";
    private const int ResponseBytesMax = 4 << 20;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    public async Task<string> NamespaceAsync(CancellationToken stop) =>
        Uri.EscapeDataString((await File.ReadAllTextAsync(FileOf("namespace"), stop)).Trim());

    public async Task<(string Zone, string? Region)> LocationOfAsync(string node, CancellationToken stop)
    {
        var found = await GetAsync($"/api/v1/nodes/{Uri.EscapeDataString(node)}", stop);
        var labels = found["metadata"]?["labels"];
        var zone = (string?)labels?[ZoneLabel]
            ?? throw new IOException($"the Kubernetes node {node} has no label {ZoneLabel}");
        return (zone, (string?)labels?[RegionLabel]);
    }

    public Task<JsonNode> GetAsync(string path, CancellationToken stop) =>
        SendAsync(HttpMethod.Get, path, content: null, HttpStatusCode.OK, stop);

    public Task<JsonNode> PatchAsync(string path, JsonNode patch, HttpStatusCode tolerated, CancellationToken stop) =>
        SendAsync(
            HttpMethod.Patch, $"{path}?fieldManager=shardstore",
            new StringContent(patch.ToJsonString(), new MediaTypeHeaderValue("application/merge-patch+json")),
            tolerated, stop);

    private async Task<JsonNode> SendAsync(
        HttpMethod method, string path, HttpContent? content, HttpStatusCode tolerated, CancellationToken stop)
    {
        using var request = new HttpRequestMessage(method, new Uri(options.Server, path)) { Content = content };
        request.Headers.Authorization = await Webhook.BearerAsync(FileOf("token"), stop);
        try
        {
            using var http = NewClient();
            using var response = await http.SendAsync(request, stop);
            var body = JsonNode.Parse(await response.Content.ReadAsStringAsync(stop)) as JsonObject ?? [];
            return response.IsSuccessStatusCode || response.StatusCode == tolerated
                ? body
                : throw new IOException($"Kubernetes returned status {(int)response.StatusCode}: {body["message"]}");
        }
        catch (Exception failure) when (!stop.IsCancellationRequested
            && failure is HttpRequestException or JsonException or CryptographicException or TaskCanceledException)
        {
            throw new IOException($"{method} {request.RequestUri}: {failure.GetBaseException().Message}", failure);
        }
    }

    private HttpClient NewClient()
    {
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPemFile(FileOf("ca.crt"));
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseProxy = false,
            SslOptions =
            {
                CertificateChainPolicy = trust,
                RemoteCertificateValidationCallback = CertificateValidator.AcceptsServer,
            },
        };
        return new HttpClient(handler) { Timeout = s_timeout, MaxResponseContentBufferSize = ResponseBytesMax };
    }

    private string FileOf(string name) => Path.Combine(options.AccountDirectory, name);
}
