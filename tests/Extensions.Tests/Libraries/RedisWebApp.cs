using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace ShardStore.Extensions.Tests.Libraries;

/// <summary>An application that keeps its sessions, its output cache and its Data Protection keys in Microsoft's Redis
/// providers.</summary>
internal static class RedisWebApp
{
    public static async Task<WebApplication> StartAsync(string configuration, IConnectionMultiplexer redis)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddStackExchangeRedisCache(options => options.Configuration = configuration);
        builder.Services.AddStackExchangeRedisOutputCache(options => options.Configuration = configuration);
        builder.Services.AddDataProtection().PersistKeysToStackExchangeRedis(redis, "key-ring");
        builder.Services.AddSession().AddOutputCache();
        var app = builder.Build();
        app.UseOutputCache();
        app.UseSession();
        app.MapGet("/visit", VisitAsync);
        app.MapGet("/page", () => $"{Guid.NewGuid()}").CacheOutput(
            policy => policy.Tag("pages").SetVaryByHost(false).Expire(TimeSpan.FromHours(1)));
        app.MapGet("/evict", async (IOutputCacheStore cache) => await cache.EvictByTagAsync("pages", default));
        await app.StartAsync();
        return app;
    }

    private static async Task VisitAsync(HttpContext context)
    {
        await context.Session.LoadAsync();
        var visits = (context.Session.GetInt32("visits") ?? 0) + 1;
        context.Session.SetInt32("visits", visits);
        await context.Session.CommitAsync();
        await context.Response.WriteAsync($"{visits}");
    }
}
