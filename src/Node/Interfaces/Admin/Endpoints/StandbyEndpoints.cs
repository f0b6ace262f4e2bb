using Microsoft.AspNetCore.Http;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Archive.Objects;
using ShardStore.Node.Control.Standby;
using ShardStore.Node.Interfaces.Admin.Access;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Shows the role of the cluster, and starts changes of it, which the controller then carries out.</summary>
internal sealed class StandbyEndpoints(AdminContext context)
{
    private const int RestoreIdLengthMax = 32;

    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(45);

    /// <summary>Only the controller knows what a demotion waits for.</summary>
    public async Task GetAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        if (reading.View.Role.Role != ClusterRole.Demoting || !await context.TryRelayAsync(http, reading))
            await AdminContext.WriteAsync(http, StandbyViews.Of(reading), AdminJson.Default.StandbyView);
    }

    public Task DemoteAsync(HttpContext http) =>
        ChangeAsync(http, reading => RoleRequests.Demote(reading.View.Role, reading.Backup, reading.UnixMs));

    public async Task ResumeAsync(HttpContext http)
    {
        var request = await AdminContext.BodyAsync(http, AdminJson.Default.ResumeRequest);
        await ChangeAsync(http, reading => RoleRequests.Resume(reading.View.Role, request.IsForced));
    }

    public async Task PromoteAsync(HttpContext http)
    {
        var request = await AdminContext.BodyAsync(http, AdminJson.Default.PromotionRequest);
        await ChangeAsync(http, reading => RoleRequests.Promote(
            reading.View.Role, reading.View.Role.Standby is { } standby ? reading.Roles?.ProgressOf(standby) : null,
            new Promotion(request.AllowsDataLoss, request.IsDetached)));
    }

    public async Task ReseedAsync(HttpContext http)
    {
        // Whoever chooses the repository also chooses the cluster's users.
        RequireFullTrust(http, "reseed the cluster");
        var (location, keyFile) = await AdminContext.BodyAsync(http, AdminJson.Default.ReseedRequest);
        var source = SourceOf(location, keyFile);
        var primary = (await ProbeAsync(source, http.RequestAborted)).ClusterId;
        await ChangeAsync(http, reading => primary == reading.View.Map.ClusterId
            ? throw new RoleException($"{location} contains this cluster's own backup; use that of the new primary")
            : RoleRequests.Reseed(reading.View.Role, source, primary));
    }

    public async Task RestoreAsync(HttpContext http)
    {
        // No key pattern or quota applies to what the nodes load.
        RequireFullTrust(http, "let the nodes load a backup");
        var request = await AdminContext.BodyAsync(http, AdminJson.Default.RestoreRequest);
        if (request.Id is not { Length: > 0 and <= RestoreIdLengthMax } id || !id.All(char.IsAsciiLetterOrDigit))
            throw AdminProblem.BadBody($"id '{request.Id}': must be 1 to {RestoreIdLengthMax} letters and digits");
        var source = SourceOf(request.Location, request.KeyFile);
        var catalog = await ProbeAsync(source, http.RequestAborted);
        await ChangeAsync(http, reading => catalog.ClusterId != request.ClusterId
            ? throw new RoleException($"{source.Location} contains the backup of cluster {catalog.ClusterId} there")
            : RoleRequests.Restore(
                reading.View, source with { StartedMs = reading.UnixMs }, catalog, request.AtUnixMs,
                new RestoreRecord(id, context.Source.DatabaseCount)));
    }

    public Task CancelRestoreAsync(HttpContext http) => ChangeAsync(http, reading =>
        reading.View.Role is not { Standby.Restore: { } restore } role
        || restore.Id != (string?)http.Request.RouteValues["name"]
            ? throw new RoleException("that is not the last restore of this cluster")
        : restore.Result is not null ? throw new RoleException("that restore is already complete")
        : role.Role == ClusterRole.Restoring ? RoleRequests.AbandonRestore(role, "it was canceled") : null);

    private static BackupSettings SourceOf(string? location, string? keyFile)
    {
        if (location is null || !(IsAbsolute(location) || Repository.IsS3(location)))
            throw AdminProblem.BadBody($"location '{location}': must be an absolute path or an s3:// URL");
        return keyFile is null || IsAbsolute(keyFile) ? new(location, RetentionMs: 0, keyFile, StartedMs: 0)
            : throw AdminProblem.BadBody($"keyFile '{keyFile}': must be an absolute path");

        static bool IsAbsolute(string path) => System.IO.Path.IsPathFullyQualified(path) && !path.Contains('\0');
    }

    private static async Task<ArchiveCatalog> ProbeAsync(BackupSettings source, CancellationToken stop)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(s_probeTimeout);
        try
        {
            return await RoleRequests.CheckSourceAsync(source, limit.Token);
        }
        catch (RepositoryException failure)
        {
            throw AdminProblem.Refused(failure.Message);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw AdminProblem.Refused($"{source.Location} did not respond within {s_probeTimeout.TotalSeconds:0} s");
        }
    }

    private void RequireFullTrust(HttpContext http, string purpose)
    {
        context.Gate.CheckRole(http, Caller.Of(http)!, AdminRoles.Backup);
        UserEndpoints.RequireCommand(http, context.Source.Users, "acl|setuser", purpose);
    }

    private async Task ChangeAsync(HttpContext http, Func<ClusterReading, RoleChange?> decide)
    {
        if (!context.Source.Users.IsCurrent)
            throw AdminProblem.Later("this node has not yet received the cluster metadata");
        var reading = await context.ReadAsync(http.RequestAborted);
        try
        {
            if (decide(reading) is { } change)
            {
                reading = await context.ChangeAsync(
                    change, (result, view) => view.Role.Version >= result.Id, http.RequestAborted);
            }
        }
        catch (RoleException refusal)
        {
            throw AdminProblem.Refused(refusal.Message);
        }
        await AdminContext.WriteAsync(http, StandbyViews.Of(reading), AdminJson.Default.StandbyView);
    }
}
