using Microsoft.AspNetCore.Http;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>The tenants. The controller is asked first, because only it has their forecasts.</summary>
internal sealed class TenantEndpoints(AdminContext context)
{
    public async Task AllAsync(HttpContext http)
    {
        if (await ReadUnlessRelayedAsync(http) is not { } reading)
            return;
        var views = TenantViews.All(reading, context.Source.LatestRound);
        await AdminContext.WriteAsync(http, views, AdminJson.Default.IReadOnlyListTenantView);
    }

    public async Task OneAsync(HttpContext http)
    {
        if (await ReadUnlessRelayedAsync(http) is not { } reading)
            return;
        var view = TenantViews.One(reading, context.Source.LatestRound, Path.Text(http, "name"));
        await AdminContext.WriteAsync(http, view, AdminJson.Default.TenantView);
    }

    /// <summary>Without tenants, the controller has nothing to add.</summary>
    private async Task<ClusterReading?> ReadUnlessRelayedAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        return !reading.View.Tenants.Local.IsEmpty && await context.TryRelayAsync(http, reading) ? null : reading;
    }
}
