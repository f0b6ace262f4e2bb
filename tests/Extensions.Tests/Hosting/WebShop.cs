using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ShardStore.Extensions.Tests.Support;

namespace ShardStore.Extensions.Tests.Hosting;

/// <summary>An ASP.NET Core application as anybody would write it, with sessions and HybridCache on a cluster. `/visit`
/// counts the visits of a session; `/price` answers what was computed once.</summary>
internal sealed class WebShop : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly HttpClient _visitor;
    private int _computed;

    private WebShop(string endpoints, CollectedLogs logs)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders().AddProvider(logs);
        builder.Services.AddShardStore(endpoints);
        builder.Services.AddShardStoreCache(options => options.KeyPrefix = "shop:");
        builder.Services.AddSession();
        builder.Services.AddHybridCache();
        builder.Services.AddSingleton<IDataProtectionProvider, EphemeralDataProtectionProvider>();
        _app = builder.Build();
        _app.UseSession();
        _app.MapGet("/visit", Visit);
        _app.MapGet("/price/{item}", PriceAsync);
        _visitor = new HttpClient();
    }

    /// <summary>How often a price had to be computed because no cache had it.</summary>
    internal int Computed => Volatile.Read(ref _computed);

    internal static async Task<WebShop> StartAsync(string endpoints, CollectedLogs logs)
    {
        var shop = new WebShop(endpoints, logs);
        await shop._app.StartAsync();
        shop._visitor.BaseAddress = new Uri(shop._app.Urls.Single());
        return shop;
    }

    /// <summary>One visitor, who keeps the session's cookie.</summary>
    internal Task<string> GetAsync(string path) => _visitor.GetStringAsync(new Uri(path, UriKind.Relative));

    public async ValueTask DisposeAsync()
    {
        _visitor.Dispose();
        await _app.DisposeAsync();
    }

    private static int Visit(HttpContext context)
    {
        var visits = (context.Session.GetInt32("visits") ?? 0) + 1;
        context.Session.SetInt32("visits", visits);
        return visits;
    }

    /// <summary>Not from this process's own memory, which no lost node could harm.</summary>
    private async Task<string> PriceAsync(string item, HybridCache cache, CancellationToken cancellationToken) =>
        await cache.GetOrCreateAsync(
            $"price:{item}",
            _ => ValueTask.FromResult($"{item} costs {Interlocked.Increment(ref _computed)}"),
            new HybridCacheEntryOptions { Flags = HybridCacheEntryFlags.DisableLocalCache },
            cancellationToken: cancellationToken);
}
