using Microsoft.AspNetCore.Http;
using ShardStore.Engine;
using ShardStore.Node.Admin.Access;
using ShardStore.Node.Admin.Contracts;
using ShardStore.Node.Archive;
using ShardStore.Node.Archive.Objects;
using ShardStore.Node.Metadata;
using ShardStore.Node.Users;

namespace ShardStore.Node.Admin.Endpoints;

/// <summary>Starts, shows and stops the continuous backup.</summary>
internal sealed class ContinuousBackupEndpoints(AdminContext context)
{
    private static readonly TimeSpan s_probeTimeout = TimeSpan.FromSeconds(45);

    public Task GetAsync(HttpContext http) => AdminContext.WriteAsync(
        http, ContinuousBackupView.Of(context.Source.BackupProgress, context.Source.Clock.WallMs),
        AdminJson.Default.ContinuousBackupView);

    public async Task StartAsync(HttpContext http)
    {
        // Whoever chooses the location can read all data there.
        context.Gate.CheckRole(http, Caller.Of(http)!, AdminRoles.Backup);
        var request = await AdminContext.BodyAsync(http, AdminJson.Default.ContinuousBackupRequest);
        Check(request);
        var reading = await context.ReadAsync(http.RequestAborted);
        reading.RequireLevel(Features.DisasterRecovery.Level, "A continuous backup");
        var settings = new BackupSettings(
            request.Location, request.RetentionSeconds * 1000L, request.KeyFile, reading.UnixMs);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        limit.CancelAfter(s_probeTimeout);
        try
        {
            var nodes = reading.View.Nodes.Select(node => node.Number).Where(reading.IsReachable);
            await context.Source.Backup.PrepareAsync(settings, nodes, limit.Token);
        }
        catch (RepositoryException failure)
        {
            throw AdminProblem.Refused(failure.Message);
        }
        catch (OperationCanceledException) when (!http.RequestAborted.IsCancellationRequested)
        {
            throw AdminProblem.Later($"{request.Location} did not respond within {s_probeTimeout.TotalSeconds:0} s");
        }
        await SetAsync(http, settings);
    }

    public Task StopAsync(HttpContext http) =>
        context.Source.BackupProgress is null ? GetAsync(http) : SetAsync(http, settings: null);

    private static void Check(ContinuousBackupRequest request)
    {
        const int min = ContinuousBackupRequest.RetentionSecondsMin, max = ContinuousBackupRequest.RetentionSecondsMax;
        if (request.Location is null || !(IsAbsolute(request.Location) || Repository.IsS3(request.Location)))
            throw AdminProblem.BadBody($"location '{request.Location}': must be an absolute path or an s3:// URL");
        if (request.KeyFile is not null && !IsAbsolute(request.KeyFile))
            throw AdminProblem.BadBody($"keyFile '{request.KeyFile}': must be an absolute path");
        if (request.RetentionSeconds is < min or > max)
            throw AdminProblem.BadBody($"retentionSeconds {request.RetentionSeconds}: must be from {min} to {max}");

        static bool IsAbsolute(string path) => System.IO.Path.IsPathFullyQualified(path) && !path.Contains('\0');
    }

    private async Task SetAsync(HttpContext http, BackupSettings? settings)
    {
        await context.ChangeAsync(
            new SetBackup(settings), (_, _) => context.Source.BackupProgress?.Settings == settings,
            http.RequestAborted);
        await GetAsync(http);
    }
}
