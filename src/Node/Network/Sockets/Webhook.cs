using System.Net.Http.Headers;

namespace ShardStore.Node.Network.Sockets;

/// <summary>Posts JSON to a URL, optionally with a bearer token that is read again for each request.</summary>
internal sealed class Webhook(Uri url, string? tokenFile, TimeSpan timeout) : IDisposable
{
    private const int TokenLengthMax = 4096;

    /// <summary>A redirect would carry the token elsewhere.</summary>
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseProxy = false,
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),
    })
    {
        Timeout = timeout,
    };

    /// <summary>The URL without its path, which may hold a secret.</summary>
    public string Name { get; } = url.GetLeftPart(UriPartial.Authority);

    /// <summary>Returns why the message was not accepted, or null.</summary>
    public async Task<string?> PostAsync(byte[] json, CancellationToken stop)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, url);
            if (tokenFile is not null)
                request.Headers.Authorization = await BearerAsync(tokenFile, stop);
            request.Content = new ByteArrayContent(json);
            request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
            using var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
            return answer.IsSuccessStatusCode ? null : $"it returned status {(int)answer.StatusCode}";
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or UnauthorizedAccessException)
        {
            return failure.GetBaseException().Message;
        }
        catch (TaskCanceledException) when (!stop.IsCancellationRequested)
        {
            return $"no answer within {timeout.TotalSeconds:0} s";
        }
    }

    public void Dispose() => _http.Dispose();

    public static async Task<AuthenticationHeaderValue> BearerAsync(string tokenFile, CancellationToken stop)
    {
        var token = (await File.ReadAllTextAsync(tokenFile, stop)).Trim();
        return IsToken(token)
            ? new AuthenticationHeaderValue("Bearer", token)
            : throw new IOException($"{tokenFile}: must contain only the token");
    }

    private static bool IsToken(string token) =>
        token.Length is > 0 and <= TokenLengthMax && token.All(letter => letter is > ' ' and <= '~');
}
