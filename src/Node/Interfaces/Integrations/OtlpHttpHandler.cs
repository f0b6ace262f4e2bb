namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>Sends the exporter's requests and remembers why one failed, which the exporter does not report. It follows
/// no redirect, because that would carry the secrets in the headers elsewhere.</summary>
internal sealed class OtlpHttpHandler(OtlpTarget target) : HttpMessageHandler
{
    private HttpMessageInvoker? _connections;
    private volatile string? _problem;
    private volatile bool _isOver;

    public string? Problem => _problem;

    /// <summary>Called before each export. The TLS files are read again each time, so they can be renewed.</summary>
    /// <exception cref="UsageException">A TLS file is missing or invalid.</exception>
    public void BeginExport()
    {
        _problem = null;
        if (_connections is not null && target.Tls is null)
            return;
        var tls = target.Tls?.Read() ?? new();
        _connections?.Dispose();
        _connections = new HttpMessageInvoker(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
            UseProxy = target.MayUseProxy,
            SslOptions = tls,
        });
    }

    /// <summary>From now on every request fails at once: an exporter sends what it has once more when it is closed, and
    /// nobody who stops a node waits for that.</summary>
    public void End() => _isOver = true;

    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Prepare(request);
        try
        {
            return Noted(_connections!.Send(request, cancellationToken));
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            _problem = failure.GetBaseException().Message;
            throw;
        }
    }

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Prepare(request);
        try
        {
            return Noted(await _connections!.SendAsync(request, cancellationToken));
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            _problem = failure.GetBaseException().Message;
            throw;
        }
    }

    protected override void Dispose(bool disposing)
    {
        _connections?.Dispose();
        base.Dispose(disposing);
    }

    private void Prepare(HttpRequestMessage request)
    {
        if (_isOver)
            throw new HttpRequestException("the node is stopping");
        foreach (var (name, _) in target.RequestHeaders)
            request.Headers.Remove(name);
        foreach (var (name, value) in target.RequestHeaders)
            request.Headers.TryAddWithoutValidation(name, value);
    }

    private HttpResponseMessage Noted(HttpResponseMessage answer)
    {
        if (!answer.IsSuccessStatusCode)
            _problem = $"HTTP status {(int)answer.StatusCode}";
        return answer;
    }
}
