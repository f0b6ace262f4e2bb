using Microsoft.AspNetCore.Http;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Access;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Starts, shows and stops the continuous backup.</summary>
internal sealed class ContinuousBackupEndpoints(AdminContext context)
{
    public Task GetAsync(HttpContext http)
    {
        var view = ContinuousBackupView.Of(context.Source.BackupProgress, context.Source.Clock.WallMs);
        return AdminContext.WriteAsync(
            http, view with { Problem = view.Problem ?? BackupStart.ProblemOf(context.Source) },
            AdminJson.Default.ContinuousBackupView);
    }

    public async Task StartAsync(HttpContext http)
    {
        // Whoever chooses the location can read all data there.
        context.Gate.CheckRole(http, Caller.Of(http)!, AdminRoles.Backup);
        var request = await AdminContext.BodyAsync(http, AdminJson.Default.ContinuousBackupRequest);
        await SetAsync(http, await BackupStart.PrepareAsync(context.Source, request, http.RequestAborted));
    }

    public Task StopAsync(HttpContext http) =>
        context.Source.BackupProgress is null ? GetAsync(http) : SetAsync(http, settings: null);

    private async Task SetAsync(HttpContext http, BackupSettings? settings)
    {
        await context.ChangeAsync(
            new SetBackup(settings), (_, _) => context.Source.BackupProgress?.Settings == settings,
            http.RequestAborted);
        await GetAsync(http);
    }
}
