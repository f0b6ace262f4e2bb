using Microsoft.AspNetCore.Http;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>The agent that turns the policy's knobs: look. What it may do is the policy's to say.</summary>
internal sealed class LearningEndpoints(AdminContext context)
{
    public async Task GetAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        await AdminContext.WriteAsync(
            http, LearningViews.Of(reading.View, reading.Policy), AdminJson.Default.LearningView);
    }
}
