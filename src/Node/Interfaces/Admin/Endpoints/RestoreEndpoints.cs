using Microsoft.AspNetCore.Http;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Exports and imports the stored settings, and raises key versions before a restore.</summary>
internal sealed class RestoreEndpoints(AdminContext context)
{
    public async Task GetSettingsAsync(HttpContext http) => await AdminContext.WriteAsync(
        http, new SettingsView((await context.Source.ViewAsync(http.RequestAborted)).Parameters.ToDictionary()),
        AdminJson.Default.SettingsView);

    public async Task SetSettingsAsync(HttpContext http)
    {
        UserEndpoints.RequireCommand(http, context.Source.Users, "config|set", "restore settings");
        var body = await AdminContext.BodyAsync(http, AdminJson.Default.SettingsView);
        if (body.Settings?.Values.All(value => value is not null) != true)
            throw AdminProblem.BadBody("settings: must be an object with the value of each setting as a string");
        if (body.Settings.Count > 0 && await context.Source.StoreParametersAsync([.. body.Settings]) is { } error)
            throw AdminProblem.Refused(error["ERR ".Length..]);
        await GetSettingsAsync(http);
    }

    public async Task RaiseVersionsAsync(HttpContext http)
    {
        var (floor, first, last) = await AdminContext.BodyAsync(http, AdminJson.Default.VersionFloorRequest);
        if (floor > VersionBound.FloorMax)
            throw AdminProblem.BadBody($"floor {floor}: must be at most {VersionBound.FloorMax}");
        if (first < 0 || last < first || last >= ShardMap.SlotCount)
            throw AdminProblem.BadBody($"slots {first} to {last}: must be within 0 to {ShardMap.SlotCount - 1}");
        var reading = await context.ReadAsync(http.RequestAborted);
        var replies = await Task.WhenAll(reading.View.Map.Shards
            .Where(shard => shard.FirstSlot <= last && shard.LastSlot >= first)
            .Select(shard => context.Source.AskAsync(
                shard.LeaderNode is 0 ? reading.SelfNode : shard.LeaderNode, ShardQuestions.RaiseVersions,
                new(shard.Id, floor), http.RequestAborted)));
        if (Array.Find(replies, reply => !reply.Ok) is { Ok: false } failed)
            throw AdminProblem.Later($"the key versions could not be raised: {failed.Error}");
        http.Response.StatusCode = StatusCodes.Status204NoContent;
    }
}
