using Microsoft.Extensions.Logging;
using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>Reconciles the files that a node was started with and the users that its cluster has. The cluster's users
/// win, except against --reset-users, against what has changed in the files since the node's last start, and against
/// files that require a login while the cluster requires none. Any other difference is logged.</summary>
internal sealed class UserFileSync
{
    private const long RetryMicros = 5_000_000;
    private const int NamesLoggedMax = 10;

    private readonly AccessOptions _options;
    private readonly ILogger _log;
    private readonly UserFiles? _files;
    private readonly UserFileChanges _changes;
    private readonly bool _resets;

    /// <summary>The default user whose credentials replace open access; null if the files allow open access.</summary>
    private readonly User? _closedDefault;
    private Task _work = Task.CompletedTask;
    private long _nextMicros;
    private volatile bool _isApplied;
    private volatile bool _hasTried;

    /// <param name="options">Names the files.</param>
    /// <param name="commands">Those that the rules may name.</param>
    /// <param name="recorded">The users on this node's disk; null if the cluster has none yet.</param>
    /// <param name="log">For warnings.</param>
    /// <param name="directory">The node's data directory, if it has one.</param>
    /// <exception cref="UsageException">A file cannot be used, and the node must not run without it.</exception>
    public UserFileSync(
        AccessOptions options, CommandTable commands, UserTable? recorded, ILogger log, string? directory = null)
    {
        (_options, _log) = (options, log);
        try
        {
            _files = UserFiles.Read(options, commands);
        }
        catch (UsageException unusable) when (recorded is { Default.IsOpen: false } && !options.ResetUsers)
        {
            // Operators may delete the files once the cluster has stored the users.
            UserLog.FileIgnored(log, unusable.Message);
            _closedDefault = recorded.Default;
        }
        Initial = recorded ?? _files?.Overwrite(UserTable.Founding) ?? UserTable.Founding;
        _changes = new UserFileChanges(directory, _files, options.DataKey);
        // Tools generate a new --requirepass for a volume that they keep, and expect all permissions with it.
        _resets = options.ResetUsers || (options.Password is not null && recorded is not null
            && (_changes.IsFirstStart || _changes.Changed.Contains(UserFiles.PasswordEntry)));
        if (!HasChanges)
            SaveChanges();
        if (_files is null)
            return;
        var wanted = recorded is null ? Initial.Default : _files.Build(User.DefaultName, recorded);
        _closedDefault = wanted.IsOpen ? null : wanted;
        if (_files.LeavesDefaultOpen && (Initial.Default.IsOpen || options.ResetUsers))
            UserLog.DefaultOpen(log, options.UsersFile!);
        if (options.PasswordFile is { } password && !wanted.IsOn)
            UserLog.FileIgnored(log, $"--password-file '{password}': --users-file disables the default user");
    }

    /// <summary>The users until the node has heard from the cluster.</summary>
    public UserTable Initial { get; }

    /// <inheritdoc cref="UserFiles.Password"/>
    public string? Password => _files?.Password;

    private bool HasChanges => _resets || _changes.Changed.Length > 0;

    /// <summary>Closes open access on this node, without waiting for the cluster to store the change.</summary>
    public UserTable Protect(UserTable table)
    {
        if (_closedDefault is not { } closed || !table.Default.IsOpen || (_isApplied && !_options.IsPasswordRequired))
            return table;
        var user = table.Default with
        {
            IsOn = closed.IsOn,
            NeedsNoPassword = closed.NeedsNoPassword,
            Passwords = closed.Passwords,
        };
        return table.With(user) with { IsOverridden = true };
    }

    /// <summary>Called on the first loop once the node knows the cluster's stored users. Returns false while clients
    /// should wait for the files to be applied.</summary>
    public bool Tick(UserDirectory users, long nowMicros)
    {
        var table = users.Accounts.Table;
        var needsChange = table.IsOverridden || (HasChanges && !_isApplied);
        if (needsChange && _work.IsCompleted && nowMicros >= _nextMicros)
        {
            _nextMicros = nowMicros + RetryMicros;
            _work = Task.Run(() => ApplyAsync(users));
        }
        else if (!needsChange && !_isApplied && _work.IsCompleted)
        {
            _isApplied = true;
            _work = Task.Run(() => WarnOfDifferences(table));
        }
        return !needsChange || _hasTried;
    }

    private async Task ApplyAsync(UserDirectory users)
    {
        var (isFirst, isReset) = (!_isApplied, !_isApplied && _resets);
        var wasOpen = users.Accounts.Table.IsOverridden;
        var error = await users.ChangeAsync(table => (Next(table), null)).ConfigureAwait(false);
        if (error is null)
            SaveChanges();
        _isApplied |= error is null;
        _hasTried = true;
        if (error is not null)
        {
            UserLog.NotApplied(_log, FileNames(), error);
        }
        else if (isReset)
        {
            if (_options.Password is null)
                UserLog.Reset(_log, FileNames());
        }
        else
        {
            if (wasOpen)
                UserLog.Closed(_log, FileNames());
            else if (HasChanges)
                UserLog.Changed(_log, FileNames());
            WarnOfDifferences(users.Accounts.Table);
        }

        UserTable? Next(UserTable table)
        {
            if (isReset)
                return _files!.Overwrite(table);
            // If the file disables the default user, its other users are the only way in.
            var next = isFirst && _files is not null && table.IsOverridden ? _files.AddMissing(table) : table;
            var changed = isFirst && HasChanges ? _files!.Apply(_changes.Changed, next) : null;
            return table.IsOverridden ? (changed ?? next) with { IsOverridden = false } : changed;
        }
    }

    /// <summary>A full disk must not keep the node from starting.</summary>
    private void SaveChanges()
    {
        try
        {
            _changes.Save();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            UserLog.NotRecorded(_log, failure.Message);
        }
    }

    private void WarnOfDifferences(UserTable table)
    {
        if (_files?.Differences(table) is not { Length: > 0 } names)
            return;
        var more = names.Length > NamesLoggedMax ? $" and {names.Length - NamesLoggedMax} more" : "";
        UserLog.Differs(_log, FileNames(), User.Display(string.Join(", ", names.Take(NamesLoggedMax))) + more);
    }

    private string FileNames() => (_options.UsersFile, _options.PasswordFile) switch
    {
        (null, null) => "--requirepass",
        (null, var password) => $"--password-file '{password}'",
        (var users, null) => $"--users-file '{users}'",
        var (users, password) => $"--users-file '{users}' and --password-file '{password}'",
    };
}
