using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Control.Scaling;

/// <summary>Posts the request to a URL.</summary>
internal sealed class WebhookProvider(Uri url, string? tokenFile) : IScaleProvider
{
    public string Name => $"the webhook at {url.GetLeftPart(UriPartial.Authority)}";

    public bool StopsWhenCanceled => false;

    public async Task ScaleAsync(ScaleRequest request, Func<Task<bool>> isCurrent, CancellationToken stop)
    {
        using var webhook = new Webhook(url, tokenFile, Timeout.InfiniteTimeSpan);
        if (await webhook.PostAsync(request.ToJson(), stop) is { } failure)
            throw new IOException(failure);
    }
}
