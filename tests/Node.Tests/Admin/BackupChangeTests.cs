using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Tests.Admin;

public sealed class BackupChangeTests : IDisposable
{
    private const int DaySeconds = 86_400;
    private const long NowMs = 1_790_000_000_000;

    private static readonly BackupSettings s_running = new("/first", 90_000L * DaySeconds, "/key", NowMs);

    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task What_is_left_out_keeps_its_value()
    {
        Assert.Equal(s_running, await ResolveAsync(new(), s_running));
        Assert.Equal(s_running, await ResolveAsync(new("/first"), s_running));
        Assert.Equal(s_running with { Location = "/other" }, await ResolveAsync(new("/other"), s_running));
        Assert.Equal(new("/first", 7_000L * DaySeconds, null, NowMs), await ResolveAsync(new("/first"), null));
    }

    [Fact]
    public async Task A_shorter_retention_and_the_end_of_encryption_must_be_confirmed()
    {
        var shorter = new ContinuousBackupRequest(RetentionSeconds: 14 * DaySeconds);
        var plain = new ContinuousBackupRequest("/other") { IsEncrypted = false };

        await AssertRefusedAsync(shorter, s_running, "keeps 90 d of history, and a retention of 14 d deletes");
        await AssertRefusedAsync(plain, s_running, "unencrypted");
        Assert.Equal(
            14_000L * DaySeconds, (await ResolveAsync(shorter with { IsConfirmed = true }, s_running)).RetentionMs);
        Assert.Null((await ResolveAsync(plain with { IsConfirmed = true }, s_running)).KeyFile);
    }

    [Fact]
    public async Task A_stopped_backup_is_resumed_with_its_retention()
    {
        using var repository = Repository.Open(_folder, keyFile: null);
        await repository.InitializeAsync("c", default);
        await repository.TryAppendAsync(new("c"), new(0, default), new(s_running.RetentionMs, []), default);

        Assert.Equal(s_running.RetentionMs, (await ResolveAsync(new("/first"), null)).RetentionMs);
        await AssertRefusedAsync(new("/first", 7 * DaySeconds), null, "keeps 90 d of history");
    }

    private async Task AssertRefusedAsync(ContinuousBackupRequest request, BackupSettings? running, string text)
    {
        var problem = await Assert.ThrowsAsync<AdminProblem>(() => ResolveAsync(request, running));
        Assert.Contains(text, problem.Message);
        Assert.Contains("--yes", problem.Message);
    }

    private async Task<BackupSettings> ResolveAsync(ContinuousBackupRequest request, BackupSettings? running)
    {
        using var repository = Repository.Open(_folder, keyFile: null);
        return await new BackupChange(request, running).ResolveAsync(repository, NowMs, default);
    }
}
