using System.Text.Json;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Backup;

/// <summary>Restores the functions and change streams of a backup, and its users, settings and balancing policy if they
/// were requested.</summary>
internal sealed class MetadataRestore
{
    private readonly RestoreOptions _options;
    private readonly WorkProgress _progress;
    private readonly BackupMetadata? _metadata;
    private readonly bool _hasFile;
    private string? _functionsProblem;
    private List<string> _streamProblems = [];

    /// <exception cref="BackupException">The backup lacks something that was requested.</exception>
    public MetadataRestore(RestoreOptions options, IRestoreSource source, WorkProgress progress)
    {
        (_options, _progress) = (options, progress);
        _hasFile = source.HasMetadata;
        // Only the owner can read the file, and a problem with it must not prevent restoring the keys alone.
        if (!options.WithUsers && !options.WithPolicy && !options.WithSettings)
        {
            _metadata = _hasFile ? TryRead(source) : null;
            return;
        }
        _metadata = source.ReadMetadata();
        if (options.WithUsers && _metadata.Users is null)
        {
            throw new BackupException($"--from '{options.From.Path}': contains no users, because it was taken from a "
                + "node older than release 1.2.0. Omit --with-users");
        }
    }

    public bool RestoresPolicy => _options.WithPolicy && _metadata!.Policy.ValueKind != JsonValueKind.Null;

    public int SettingsRestored { get; private set; }

    /// <summary>Reports a missing permission, and changes nothing.</summary>
    public async Task CheckAsync(CancellationToken stop)
    {
        if (_options.WithUsers)
            await PostUsersAsync(new Dictionary<string, string>(), stop);
        if (_options.WithSettings)
            await PostSettingsAsync(new Dictionary<string, string>(), stop);
    }

    /// <summary>Runs before the keys are written, so that a function or a policy that does not fit the cluster is
    /// reported at once.</summary>
    public async Task BeginAsync(RestoreTarget cluster, CancellationToken stop)
    {
        // The functions of a cluster that is in use may be newer.
        if (_options.Match is null)
            await RestoreFunctionsAsync(cluster, stop);
        if (_options.WithPolicy && !RestoresPolicy)
            _progress.Say("the balancing policy is unchanged, because none had been set at that time");
        if (!RestoresPolicy)
            return;
        using var client = new AdminClient(_options.Admin);
        var current = await client.GetAsync("policy", AdminJson.Default.PolicyView, stop);
        await client.PutAsync(
            "policy", current with { Document = _metadata!.Policy }, AdminJson.Default.PolicyView, stop);
        _progress.Say("restored the balancing policy");
    }

    /// <summary>Runs last, because the users may replace the login that the restore itself uses. Returns how many were
    /// restored.</summary>
    /// <param name="hasStreams">The change streams have come with the keys.</param>
    /// <param name="stop">Interrupts it.</param>
    public async Task<int> FinishAsync(bool hasStreams, CancellationToken stop)
    {
        // A stream counts toward maxmemory until it has its definition, so this precedes the settings.
        var streams = (_options.Match is null ? _metadata?.ChangeStreams : null) ?? [];
        if (!hasStreams)
            _streamProblems = await ChangeStreamRestore.RunAsync(_options.Admin, streams, _progress, stop);
        foreach (var stream in hasStreams ? streams : [])
            _progress.Say(ChangeStreamRestore.Notice(stream));
        await RestoreSettingsAsync(stop);
        if (_options.Verify)
            await VerifyAsync(stop);
        if (!_hasFile)
            _progress.Say("this backup contains no users and no policy; backups include them since release 1.2.0");
        if (_hasFile && !_options.WithPolicy)
            _progress.Say("the balancing policy was not restored; use --with-policy to restore it");
        if (_hasFile && !_options.WithUsers)
            _progress.Say("users were not restored; use --with-users to restore them");
        if (!_options.WithUsers)
            return 0;
        if (_metadata!.Users!.Count == 0)
        {
            _progress.Say("the users are unchanged, because none had been set at that time");
            return 0;
        }
        var result = await PostUsersAsync(_metadata.Users, stop);
        if (_options.Verify)
            MetadataComparison.RequireUsers(_metadata.Users, result);
        _progress.Say($"restored {result.Restored} users" + (result.DefaultKept
            ? "; kept the current default user, because the one in the backup needs no password"
            : ", including the default user and its password"));
        return result.Restored;
    }

    /// <summary>Fails a restore that has had to leave out the functions or a change stream.</summary>
    public void RequireAll()
    {
        if (_functionsProblem is not null && _options.Match is null)
        {
            throw new BackupException($"the keys {(_options.IsDryRun ? "can be" : "were")} restored, but not any "
                + $"functions of this backup: {_functionsProblem}");
        }
        if (_streamProblems.Count > 0)
        {
            throw new BackupException("the keys were restored, but these change streams may not be capturing; continue "
                + $"them with 'ctl changes create NAME --adopt': {string.Join("; ", _streamProblems)}");
        }
    }

    /// <summary>Runs after the keys, because maxmemory could otherwise evict them before they are read back.</summary>
    private async Task RestoreSettingsAsync(CancellationToken stop)
    {
        if (_metadata?.Settings is not { Count: > 0 } settings)
        {
            if (_options.WithSettings)
                _progress.Say("no settings were restored, because this backup has none that CONFIG SET has stored");
            return;
        }
        var names = string.Join(", ", settings.Keys);
        if (_options.WithSettings)
            await PostSettingsAsync(settings, stop);
        _progress.Say(_options.WithSettings
            ? $"restored the settings {names}" : $"the settings {names} were not restored; use --with-settings");
    }

    private async Task VerifyAsync(CancellationToken stop)
    {
        using var client = new AdminClient(_options.Admin);
        if (RestoresPolicy)
        {
            var policy = await client.GetAsync("policy", AdminJson.Default.PolicyView, stop);
            MetadataComparison.RequirePolicy(_metadata!.Policy, policy.Document);
        }
        if (SettingsRestored > 0)
        {
            var stored = await client.GetAsync("settings", AdminJson.Default.SettingsView, stop);
            MetadataComparison.RequireSettings(_metadata!.Settings!, stored.Settings);
        }
    }

    private async Task PostSettingsAsync(IReadOnlyDictionary<string, string> settings, CancellationToken stop)
    {
        using var client = new AdminClient(_options.Admin);
        await client.PostAsync("settings", new SettingsView(settings), AdminJson.Default.SettingsView, stop);
        SettingsRestored = settings.Count;
    }

    private BackupMetadata? TryRead(IRestoreSource source)
    {
        try
        {
            return source.ReadMetadata();
        }
        catch (Exception failure) when (failure is BackupException or IOException or UnauthorizedAccessException)
        {
            _functionsProblem = failure.Message;
            return null;
        }
    }

    /// <summary>Sends one library at a time, because the size of a metadata change is limited.</summary>
    private async Task RestoreFunctionsAsync(RestoreTarget cluster, CancellationToken stop)
    {
        if (_metadata?.Libraries is not { Count: > 0 } libraries)
            return;
        using var client = new AdminClient(_options.Admin);
        foreach (var library in libraries)
            await client.PostAsync("functions", new([library]), AdminJson.Default.FunctionsView, stop);
        if (_options.Verify)
            await LibraryComparison.RequireAsync(cluster, libraries.Select(Convert.FromBase64String), stop);
        _progress.Say($"restored {libraries.Count} function libraries");
    }

    private async Task<UsersRestoredView> PostUsersAsync(
        IReadOnlyDictionary<string, string> users, CancellationToken stop)
    {
        using var client = new AdminClient(_options.Admin);
        var json = await client.PostAsync("users", new UsersView { Users = users }, AdminJson.Default.UsersView, stop);
        return client.Parse(json, AdminJson.Default.UsersRestoredView);
    }
}
