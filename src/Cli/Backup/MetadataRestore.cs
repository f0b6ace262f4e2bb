using ShardStore.Node.Admin;
using ShardStore.Node.Admin.Contracts;

namespace ShardStore.Cli.Backup;

/// <summary>Restores the functions of a backup, and its users and balancing policy if they were requested.</summary>
internal sealed class MetadataRestore
{
    private readonly RestoreOptions _options;
    private readonly WorkProgress _progress;
    private readonly BackupMetadata? _metadata;
    private readonly bool _hasFile;

    /// <exception cref="BackupException">The backup lacks something that was requested.</exception>
    public MetadataRestore(RestoreOptions options, BackupManifest manifest, WorkProgress progress)
    {
        (_options, _progress) = (options, progress);
        _hasFile = File.Exists(Path.Combine(options.Directory, BackupMetadata.FileNameOf(manifest)));
        // Only the owner can read the file, and a problem with it must not prevent restoring the keys alone.
        if (!options.WithUsers && !options.WithPolicy)
        {
            _metadata = TryRead(manifest);
            return;
        }
        _metadata = BackupMetadata.Read(options.Directory, manifest) ?? throw new BackupException(
            $"--from '{options.Directory}': contains no users and no policy ({BackupMetadata.FileNameOf(manifest)}); "
            + "backups include them since release 1.2.0. Omit --with-users and --with-policy to restore the keys");
        if (options.WithUsers && _metadata.Users is null)
        {
            throw new BackupException($"--from '{options.Directory}': contains no users, because it was taken from a "
                + "node older than release 1.2.0. Omit --with-users");
        }
    }

    /// <summary>Runs before the keys are written, so that a missing permission or a policy that does not fit the
    /// cluster is reported at once.</summary>
    public async Task BeginAsync(CancellationToken stop)
    {
        if (_options.WithUsers)
            await PostUsersAsync(new Dictionary<string, string>(), stop);
        await RestoreFunctionsAsync(stop);
        if (!_options.WithPolicy)
            return;
        using var client = new AdminClient(_options.Admin);
        var current = await client.GetAsync("policy", AdminJson.Default.PolicyView, stop);
        await client.PutAsync(
            "policy", current with { Document = _metadata!.Policy }, AdminJson.Default.PolicyView, stop);
        _progress.Say("restored the balancing policy");
    }

    /// <summary>Runs last, because the users may replace the login that the restore itself uses. Returns how many were
    /// restored.</summary>
    public async Task<int> FinishAsync(CancellationToken stop)
    {
        if (!_hasFile)
            _progress.Say("this backup contains no users and no policy; backups include them since release 1.2.0");
        if (_hasFile && !_options.WithPolicy)
            _progress.Say("the balancing policy was not restored; use --with-policy to restore it");
        if (_hasFile && !_options.WithUsers)
            _progress.Say("users were not restored; use --with-users to restore them");
        if (!_options.WithUsers)
            return 0;
        var result = await PostUsersAsync(_metadata!.Users!, stop);
        _progress.Say($"restored {result.Restored} users" + (result.DefaultKept
            ? "; kept the current default user, because the one in the backup needs no password"
            : ", including the default user and its password"));
        return result.Restored;
    }

    private BackupMetadata? TryRead(BackupManifest manifest)
    {
        try
        {
            return BackupMetadata.Read(_options.Directory, manifest);
        }
        catch (Exception failure) when (failure is BackupException or IOException or UnauthorizedAccessException)
        {
            _progress.Say($"any functions in this backup are not restored: {failure.Message}");
            return null;
        }
    }

    /// <summary>Sends one library at a time, because the size of a metadata change is limited.</summary>
    private async Task RestoreFunctionsAsync(CancellationToken stop)
    {
        if (_metadata?.Libraries is not { Count: > 0 } libraries)
            return;
        using var client = new AdminClient(_options.Admin);
        try
        {
            foreach (var library in libraries)
                await client.PostAsync("functions", new([library]), AdminJson.Default.FunctionsView, stop);
            _progress.Say($"restored {libraries.Count} function libraries");
        }
        catch (AdminProblemException problem) when (BackupMetadata.IsUnsupported(problem))
        {
            _progress.Say($"functions were not restored, because {_options.Admin} runs a release before 1.2.0");
        }
    }

    private async Task<UsersRestoredView> PostUsersAsync(
        IReadOnlyDictionary<string, string> users, CancellationToken stop)
    {
        using var client = new AdminClient(_options.Admin);
        try
        {
            var json = await client.PostAsync(
                "users", new UsersView { Users = users }, AdminJson.Default.UsersView, stop);
            return client.Parse(json, AdminJson.Default.UsersRestoredView);
        }
        catch (AdminProblemException problem) when (BackupMetadata.IsUnsupported(problem))
        {
            throw new BackupException($"--with-users: {_options.Admin} must run release 1.2.0 or later", problem);
        }
    }
}
