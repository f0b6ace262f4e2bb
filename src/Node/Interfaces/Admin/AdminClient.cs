using System.Net;
using System.Net.Http.Json;
using System.Security.Authentication;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Network.Tls;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Speaks HTTP to one node's admin API, and turns every failure into one line. Where the node answers https
/// only, it goes on with that.</summary>
public sealed class AdminClient : IDisposable
{
    /// <summary>A node answers from memory; what takes longer is a node in trouble.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http;

    public AdminClient(Uri root, TimeSpan? timeout = null)
    {
        Root = root;
        _http = new HttpClient(AdminHttp.NewHandler()) { Timeout = timeout ?? AnswerTimeout };
    }

    public Uri Root { get; private set; }

    /// <summary>The body of a successful GET, as it came.</summary>
    public Task<string> GetAsync(string path, CancellationToken stop) =>
        SendAsync(new HttpRequestMessage(HttpMethod.Get, path), stop);

    public async Task<T> GetAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken stop) =>
        Parse(await GetAsync(path, stop), type);

    public Task<string> PostAsync<T>(string path, T body, JsonTypeInfo<T> type, CancellationToken stop) =>
        SendAsync(new HttpRequestMessage(HttpMethod.Post, path) { Content = JsonContent.Create(body, type) }, stop);

    public Task<string> PostAsync(string path, CancellationToken stop) =>
        SendAsync(new HttpRequestMessage(HttpMethod.Post, path), stop);

    public Task<string> DeleteAsync(string path, CancellationToken stop) =>
        SendAsync(new HttpRequestMessage(HttpMethod.Delete, path), stop);

    public Task<string> PutAsync<T>(string path, T body, JsonTypeInfo<T> type, CancellationToken stop) =>
        SendAsync(new HttpRequestMessage(HttpMethod.Put, path) { Content = JsonContent.Create(body, type) }, stop);

    public T Parse<T>(string json, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(json, type) ?? throw NotOurs();
        }
        catch (JsonException)
        {
            throw NotOurs();
        }
    }

    /// <summary>Whether a path of plain text answers 200, and what it says.</summary>
    public async Task<(bool IsWell, string Text)> ProbeAsync(string path, CancellationToken stop)
    {
        using var response = await AnswerAsync(new HttpRequestMessage(HttpMethod.Get, path), stop);
        return (response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(stop));
    }

    public void Dispose() => _http.Dispose();

    private async Task<string> SendAsync(HttpRequestMessage request, CancellationToken stop)
    {
        using var response = await AnswerAsync(request, stop);
        var body = await response.Content.ReadAsStringAsync(stop);
        return response.IsSuccessStatusCode ? body : throw Problem(response, body);
    }

    /// <summary>The answer with its whole body.</summary>
    private async Task<HttpResponseMessage> AnswerAsync(HttpRequestMessage request, CancellationToken stop)
    {
        try
        {
            using (request)
            {
                request.RequestUri = new Uri(new Uri(Root, "/api/v1/"), request.RequestUri!.OriginalString);
                request.Headers.Authorization = AdminLogin.HeaderFor(Root);
                var answer = await _http.SendAsync(request, stop);
                if (Root.Scheme == Uri.UriSchemeHttps || !await IsHttpsOnlyAsync(answer, stop))
                    return answer;
                answer.Dispose();
                Root = Secure(Root);
                using var again = new HttpRequestMessage(request.Method, Secure(request.RequestUri));
                again.Content = request.Content;
                again.Headers.Authorization = AdminLogin.HeaderFor(Root);
                return await _http.SendAsync(again, stop);
            }
        }
        catch (HttpRequestException e) when (e.InnerException is AuthenticationException refused)
        {
            throw new AdminProblemException(
                $"{Root}: {refused.Message}; specify the cluster's CA certificate with --ca FILE or "
                + "SHARDSTORE_TLS_CA_FILE");
        }
        catch (HttpRequestException e)
        {
            var cause = (e.InnerException ?? e).Message;
            throw new AdminProblemException(
                $"{Root} does not answer ({cause}); start a node, or specify another one with --admin URL");
        }
        catch (TaskCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new AdminProblemException(
                $"{Root} did not respond within {_http.Timeout.TotalSeconds:0} s; try another node with --admin URL");
        }
    }

    private static Uri Secure(Uri url) => new UriBuilder(url) { Scheme = Uri.UriSchemeHttps }.Uri;

    private static async Task<bool> IsHttpsOnlyAsync(HttpResponseMessage answer, CancellationToken stop) =>
        answer.StatusCode == HttpStatusCode.BadRequest
        && answer.Content.Headers.ContentType?.MediaType == ProblemView.ContentType
        && (await answer.Content.ReadAsStringAsync(stop)).Contains(HttpsOnly.Problem, StringComparison.Ordinal);

    private AdminProblemException Problem(HttpResponseMessage response, string body)
    {
        if (response.Content.Headers.ContentType?.MediaType == ProblemView.ContentType)
        {
            var problem = Parse(body, AdminJson.Default.ProblemView);
            var needsLogin = problem.Type == AdminProblem.KindPrefix + AdminProblem.LoginKind;
            return new AdminProblemException(needsLogin ? AdminLogin.HelpFor(Root, problem.Detail) : problem.Detail)
            {
                Type = problem.Type,
                IsFinal = (int)response.StatusCode is >= 400 and < 500 and not 429,
            };
        }
        return new AdminProblemException(
            $"{Root} answered {(int)response.StatusCode} to {response.RequestMessage?.RequestUri?.AbsolutePath}");
    }

    private AdminProblemException NotOurs() =>
        new($"{Root} did not respond with ShardStore's JSON; check that it is the admin port of a node");
}

/// <summary>The connection settings that every client of the admin API shares.</summary>
internal static class AdminHttp
{
    /// <summary>Requests carry passwords and tickets, so they go to the named node only: never through the proxy in
    /// HTTP_PROXY and its relatives, and never after a redirect.</summary>
    public static SocketsHttpHandler NewHandler(TimeSpan? connectTimeout = null) => new()
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        SslOptions = AdminTrust.Options,
        ConnectTimeout = connectTimeout ?? Timeout.InfiniteTimeSpan,
        PooledConnectionLifetime = TimeSpan.FromMinutes(1),
    };
}

/// <summary>The admin API refused or did not answer. The message is one line for the operator.</summary>
public sealed class AdminProblemException(string message) : Exception(message)
{
    /// <summary>What kind of refusal it is, as <see cref="Contracts.ProblemView.Type"/> has it; null: no answer came.
    /// </summary>
    public string? Type { get; init; }

    /// <summary>The cluster has said no, so that asking again is no use.</summary>
    public bool IsFinal { get; init; }

    /// <summary>The node has responded, but cannot serve the request yet.</summary>
    public bool IsPostponed => !IsFinal && Type is not null;
}
