using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Interfaces.Admin.Access;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Asks the controller's node for what only the controller knows. One hop: a request that was passed on
/// already is never passed on again, since two nodes may for a moment each believe that the other leads.</summary>
internal sealed class ControllerRelay(string selfName) : IDisposable
{
    public const string Header = "ShardStore-Forwarded-By";

    /// <summary>The controller's node asks with it for whom the request is.</summary>
    public const string TicketHeader = "ShardStore-Ticket";

    private const long AnswerBytesMax = 32 << 20;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ShortDeadline = TimeSpan.FromSeconds(1);

    private readonly HttpClient _http = new(AdminHttp.NewHandler())
    {
        Timeout = Deadline,
        MaxResponseContentBufferSize = AnswerBytesMax,
    };

    /// <summary>True when this node should try to pass the request on: another one leads and is heard, and nobody has
    /// passed it here. A node does not count itself as silent, so it must not be the one to ask whether it is.
    /// </summary>
    public static bool Applies(HttpContext http, ClusterReading reading) =>
        !reading.View.IsLeader && !http.Request.Headers.ContainsKey(Header)
        && reading.View.LeaderNode != 0 && reading.View.LeaderNode != reading.SelfNode
        && !reading.IsDown(reading.View.LeaderNode);

    /// <summary>Writes the controller's answer. False with nothing written when it gave none.</summary>
    /// <param name="http">The request to answer.</param>
    /// <param name="leader">Whom to ask.</param>
    /// <param name="body">What the request carried, if anything; its own stream is read by then.</param>
    /// <param name="takesNotNow">"Not now" is an answer too: the caller has none of its own.</param>
    public async Task<bool> TryAsync(HttpContext http, NodeRecord leader, HttpContent? body, bool takesNotNow)
    {
        if (await AskAsync(http, leader, body, http.RequestAborted) is not { } answer
            || (answer.Status >= 500 && !takesNotNow))
        {
            return false;
        }
        http.Response.StatusCode = answer.Status;
        http.Response.ContentType = answer.Type;
        await http.Response.Body.WriteAsync(answer.Content, http.RequestAborted);
        return true;
    }

    /// <summary>The controller's answer to the same request, for a node that has most of it itself and waits less for
    /// the rest; null when there is none.</summary>
    public async Task<T?> ReadAsync<T>(HttpContext http, NodeRecord leader, JsonTypeInfo<T> type)
        where T : class
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        patience.CancelAfter(ShortDeadline);
        return await AskAsync(http, leader, body: null, patience.Token) is { Status: 200, Content.Length: > 0 } answer
            ? JsonSerializer.Deserialize(answer.Content, type)
            : null;
    }

    /// <summary>What a ticket is drawn for.</summary>
    public static string NameOf(HttpRequest request) => $"{request.Method} {request.Path}";

    public void Dispose() => _http.Dispose();

    /// <summary>Null when nothing came that a controller would say.</summary>
    private async Task<Answer?> AskAsync(
        HttpContext http, NodeRecord leader, HttpContent? body, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(new HttpMethod(http.Request.Method), UrlOf(http, leader));
        request.Content = body;
        request.Headers.Add(Header, selfName);
        using var passedOn = TicketOf(http);
        if (passedOn is not null)
            request.Headers.Add(TicketHeader, passedOn.Ticket);
        try
        {
            using var answer = await _http.SendAsync(request, cancellation);
            var content = await answer.Content.ReadAsByteArrayAsync(cancellation);
            return IsJson(answer)
                ? new Answer((int)answer.StatusCode, answer.Content.Headers.ContentType?.ToString(), content)
                : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
        catch (TaskCanceledException) when (!http.RequestAborted.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>None where nobody had to log in: that is for the other node to see, too.</summary>
    private static ForwardingTicket? TicketOf(HttpContext http) => Caller.Of(http) switch
    {
        null => ForwardingTicket.Begin(NameOf(http.Request), user: ""),
        { IsProven: true } caller => ForwardingTicket.Begin(NameOf(http.Request), caller.Name),
        _ => null,
    };

    private static bool IsJson(HttpResponseMessage answer) =>
        answer.Content.Headers.ContentType is MediaTypeHeaderValue { MediaType: { } type }
        && type.EndsWith("json", StringComparison.Ordinal);

    private static Uri UrlOf(HttpContext http, NodeRecord leader)
    {
        var (host, port) = leader.AdminOfNode();
        return new UriBuilder(
            leader.IsAdminTls ? Uri.UriSchemeHttps : Uri.UriSchemeHttp, host, port, http.Request.Path,
            http.Request.QueryString.ToString()).Uri;
    }

    private sealed record Answer(int Status, string? Type, byte[] Content);
}
