using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>The cluster's users as this node knows them. They are part of the cluster's own state: every node has the
/// same ones once it has applied the same entry of the log.</summary>
public sealed class UserDirectory
{
    private const long FoundingPeriodMicros = 1_000_000;
    private const string PasswordRequired = "ERR the default user must keep a password, because other machines can "
        + "reach this node; restart it with --allow-remote to permit open access";

    /// <summary>An election of the meta group fits in.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_retryPeriod = TimeSpan.FromMilliseconds(200);

    private readonly Func<SetUsers, Task<MetaResult>> _propose;
    private readonly UserFileSync? _files;
    private readonly MetadataRollout? _rollout;
    private readonly bool _isPasswordRequired;
    private long _nextFoundingMicros;
    private bool _isSettled;
    private volatile bool _isCurrent;
    private volatile string? _staleReason;
    private string? _stall;
    private bool _hasMissedUsers;

    /// <exception cref="UsageException">A file with users cannot be used.</exception>
    public UserDirectory(
        MetadataAccess access, AccessOptions options, CommandTable commands, ILogger log, string? directory)
    {
        var recorded = RecoveredUsers.Find(access.Meta) is { } known
            ? UserTable.Read(known, UserTable.Founding) : null;
        _files = new UserFileSync(options, commands, recorded, log, directory);
        _rollout = new MetadataRollout(access, NodeQuestions.UsersVersion, log);
        _isPasswordRequired = options.IsPasswordRequired;
        Accounts = new Accounts(_files.Protect(_files.Initial), commands);
        _propose = command => ProposeAsync(access, command);
        access.Meta.Machine.Changed += command =>
        {
            if (_isSettled && (command is null or SetUsers))
                Follow(access.Meta.State.Users);
        };
        var catchUp = new FirstCatchUp(access);
        var before = Accounts.Version;
        access.Host.Ticked += nowMicros =>
        {
            Settle(access);
            catchUp.Tick(nowMicros);
            if (!_isSettled || !catchUp.IsDone)
                return;
            var areFilesApplied = access.Meta.State.Users is null || _files.Tick(this, nowMicros);
            if (_isCurrent || !areFilesApplied)
                return;
            if (Accounts.Version != before)
                Outdated?.Invoke();
            _isCurrent = true;
        };
        var watch = new MissedUsersWatch(access);
        access.Host.Ticked += nowMicros =>
        {
            if (!_isCurrent)
                return;
            watch.Tick(nowMicros);
            if (watch.HasMissed == _hasMissedUsers)
                return;
            _hasMissedUsers = watch.HasMissed;
            if (_hasMissedUsers)
                UserLog.Missed(log);
            SetStale(_stall);
        };
        if (options != new AccessOptions())
            access.Host.Ticked += nowMicros => Found(access, nowMicros);
    }

    private UserDirectory(UserTable table, CommandTable commands)
    {
        Accounts = new Accounts(table, commands);
        _isSettled = _isCurrent = true;
        _propose = command =>
        {
            Follow(new UserRecords(command.Replaces + 1, command.Rules));
            return Task.FromResult(new MetaResult(true, "", command.Replaces + 1));
        };
    }

    /// <summary>The node has missed changes, or is missing them now: who came before may be nobody any more, or needs a
    /// password by now. On the first loop.</summary>
    public event Action? Outdated;

    public Accounts Accounts { get; }

    /// <summary>False while a starting node may not have heard of the last changes, or of the first users, and
    /// while there is a <see cref="StaleReason"/>. Any thread.</summary>
    public bool IsCurrent => _isCurrent && _staleReason is null;

    /// <summary>Why a running node cannot rely on its users and its slot map any more, or null. Any thread.</summary>
    public string? StaleReason => _staleReason;

    /// <summary>The same as an error reply.</summary>
    internal string? StaleError =>
        _staleReason is { } reason ? $"CLUSTERDOWN Connect to another node, because {reason}" : null;

    /// <inheritdoc cref="UserFiles.Password"/>
    internal string? StartupPassword => _files?.Password;

    internal PasswordDesk Desk { get; } = new(TimeProvider.System);
    internal AccessLog Log { get; } = new();
    internal AuditLog Audit { get; init; } = new(NullLogger.Instance);

    /// <summary>For a server that belongs to no cluster and keeps its users in memory. The password is that of the
    /// default user, who needs none if it is null.</summary>
    public static UserDirectory Alone(CommandTable commands, string? password = null)
    {
        string[] rules = password is null ? [] : [">" + Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(password))];
        return new(UserTable.Founding.With(UserRules.Apply(User.Everybody, rules, commands, out _)!), commands);
    }

    /// <summary>Takes what keeps the node from following the metadata, or null once it follows again.</summary>
    internal void SetStale(string? problem)
    {
        _stall = problem;
        problem ??= _hasMissedUsers ? "has missed a change of the users" : null;
        _staleReason = problem is null ? null : $"this node {problem}";
        if (problem is not null)
            Outdated?.Invoke();
    }

    /// <summary>Changes users everywhere. Null once all reachable nodes act by it; else the error to answer.
    /// </summary>
    /// <param name="change">Makes another table of the one that is in force, or tells what is wrong. Called again when
    /// somebody else was faster.</param>
    internal async Task<string?> ChangeAsync(Func<UserTable, (UserTable? Next, string? Error)> change)
    {
        var (began, isUncertain) = (Stopwatch.GetTimestamp(), false);
        while (true)
        {
            var before = Accounts.Table;
            var (next, error) = await Desk.RunAsync(() => change(before)).ConfigureAwait(false);
            if (next is null || ReferenceEquals(next, before))
                return error;
            if (_isPasswordRequired && next.Default.IsOpen)
                return PasswordRequired;
            var result = await _propose(new SetUsers(next.Tell(), before.Version)).ConfigureAwait(false);
            if (result.Ok)
                return await ConfirmAsync(result.Id).ConfigureAwait(false);
            // Somebody else was faster, or nobody decided: both times it is right to do it again on what is in force.
            var isOver = (result.IsFinal && result.Id == 0) || Stopwatch.GetElapsedTime(began) > s_patience;
            isUncertain |= result is { IsFinal: false, WasNotProposed: false };
            if (isOver && isUncertain)
                return $"ERR the change of the users was not confirmed, but may still take effect: {result.Error}";
            if (isOver)
                return $"ERR the users were not changed: {result.Error}";
            await Accounts.HasAsync(before.Version + 1, s_retryPeriod).ConfigureAwait(false);
        }
    }

    private async Task<string?> ConfirmAsync(long version)
    {
        if (!await Accounts.HasAsync(version, s_patience).ConfigureAwait(false))
            return "ERR the change was committed, but this node has not applied it yet";
        if (_rollout is not null)
            await _rollout.WaitAsync(version).ConfigureAwait(false);
        return null;
    }

    private static Task<MetaResult> ProposeAsync(MetadataAccess access, SetUsers command) =>
        access.Host.CallAsync<MetaResult>(done => access.Meta.Propose(command, done));

    /// <summary>On the first loop: once what was in the log at the start is applied, or overwritten, the state tells
    /// who the users are.</summary>
    private void Settle(MetadataAccess access)
    {
        if (_isSettled || !access.Meta.Consensus.HasRecovered)
            return;
        _isSettled = true;
        Follow(access.Meta.State.Users);
    }

    /// <summary>On the first loop: the cluster gets the users that this node was started with, unless it has some.
    /// </summary>
    private void Found(MetadataAccess access, long nowMicros)
    {
        if (access.Meta.State.Users is not null || access.Meta.State.Cluster is null || nowMicros < _nextFoundingMicros)
            return;
        _nextFoundingMicros = nowMicros + FoundingPeriodMicros;
        // Whoever is first has named them; the others are refused, and follow.
        access.Meta.Propose(new SetUsers(Accounts.Table.Tell(), 0), static _ => { });
    }

    private void Follow(UserRecords? records)
    {
        if (records is null)
            return;
        var table = UserTable.Read(records, Accounts.Table);
        Accounts.Change(_files?.Protect(table) ?? table);
    }
}

/// <summary>What the end of a starting node's log says about users. Whether it counts is known once the meta group has
/// a leader. Until then it is taken as said: a password that was just set must not be missing for a moment.</summary>
internal static class RecoveredUsers
{
    public static UserRecords? Find(MetaGroup meta)
    {
        var found = meta.State.Users;
        foreach (var payload in meta.Consensus.ReadPending())
        {
            // Most of the log is about load and never read here.
            if (payload.Span.IndexOf("\"users\""u8) < 0)
                continue;
            var envelope = JsonSerializer.Deserialize(payload.Span, MetaJson.Default.MetaEnvelope);
            if (envelope?.Command is SetUsers users && users.Replaces == (found?.Version ?? 0))
                found = new UserRecords(users.Replaces + 1, users.Rules);
        }
        return found;
    }
}

/// <summary>Finds out when a starting node has applied all that the cluster had decided by then: what it missed may be
/// that somebody is no user any more. On the first loop.</summary>
internal sealed class FirstCatchUp(MetadataAccess access)
{
    private const long AskPeriodMicros = 100_000;
    private long _nextAskMicros;
    private ulong _needed = ulong.MaxValue;

    public bool IsDone { get; private set; }

    public void Tick(long nowMicros)
    {
        if (IsDone)
            return;
        if (access.Meta.IsLeader || access.Meta.Consensus.Applied >= _needed)
        {
            IsDone = true;
            return;
        }
        var leader = access.Meta.LeaderNode;
        if (_needed != ulong.MaxValue || leader == 0 || nowMicros < _nextAskMicros)
            return;
        _nextAskMicros = nowMicros + AskPeriodMicros;
        const int meta = (int)BootstrapLayout.MetaGroup;
        access.Questions.Ask(leader, ShardQuestions.Status, meta, status => _needed = status.Value?.Applied ?? _needed);
    }
}
