using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;
using ShardStore.Node.ClusterState.Events;

namespace ShardStore.Node.Interfaces.Users;

internal enum AuditOutcome { Ok, Denied, Failed }

/// <summary>What a client has asked for.</summary>
/// <param name="User">Null if the client has not logged in, or has named no existing user.</param>
/// <param name="Address">The client's address and port.</param>
/// <param name="Action">A command or a route. It never contains input, so the number of actions is limited.</param>
/// <param name="Target">The names that the action applies to, without values.</param>
/// <param name="IsChange">Whether the action belongs in the cluster's event log too.</param>
internal sealed record AuditEntry(string? User, string Address, string Action, string Target, bool IsChange);

/// <summary>Records who did what. No success is omitted. Anybody can cause failures, so those are limited,
/// separately for each action and error, because a flood of malformed commands must not hide one that has timed out and
/// may have taken effect. Thread-safe.</summary>
internal sealed partial class AuditLog(ILogger logger)
{
    public const string Category = "audit";
    public const int LinesPerMinuteMax = 120;
    public const int EventsPerMinuteMax = 10;

    private const long MinuteMicros = 60_000_000;
    private const int TextLengthMax = 200;

    private static readonly Action<ILogger, string, string, string, string, string, string, Exception?> s_line =
        LoggerMessage.Define<string, string, string, string, string, string>(
            LogLevel.Information, 5250,
            "user=\"{User}\" address={Address} action=\"{Action}\" target=\"{Target}\" outcome={Outcome} "
                + "error=\"{Error}\"");

    private readonly Lock _gate = new();
    private readonly ConcurrentQueue<EventAudit> _events = new();
    private Dictionary<(string Action, string Outcome, string Error), long> _counts = [];
    private long _nextMinuteMicros;

    /// <summary>Whether successful logins and denied accesses to data are recorded too.</summary>
    public bool IncludesAccesses { get; init; }

    /// <param name="entry">The request.</param>
    /// <param name="outcome">How it ended.</param>
    /// <param name="error">Only the code of an error, because its message may quote a value.</param>
    public void Record(AuditEntry entry, AuditOutcome outcome, string error = "")
    {
        var word = outcome switch { AuditOutcome.Ok => "ok", AuditOutcome.Denied => "denied", _ => "failed" };
        var kind = (entry.Action, word, error);
        long count;
        lock (_gate)
            count = _counts[kind] = _counts.GetValueOrDefault(kind) + 1;
        if (outcome != AuditOutcome.Ok && count > LinesPerMinuteMax)
            return;
        var audit = new EventAudit(Escape(entry.User ?? ""), entry.Address, entry.Action, Escape(entry.Target), word)
        {
            Error = Escape(error),
        };
        s_line(logger, audit.User, audit.Address, audit.Action, audit.Target, audit.Outcome, audit.Error, null);
        if (entry.IsChange && outcome != AuditOutcome.Denied && count <= EventsPerMinuteMax)
            _events.Enqueue(audit);
    }

    /// <param name="account">Null for an unknown name, which is not recorded because it may be a password.</param>
    /// <param name="address">The client's address and port.</param>
    /// <param name="port">The kind of port.</param>
    public void RecordFailedLogin(Account? account, string address, string port) =>
        Record(new AuditEntry(account?.Name, address, "login", port, IsChange: false), AuditOutcome.Denied);

    /// <inheritdoc cref="RecordFailedLogin"/>
    public void RecordLogin(Account account, string address, string port)
    {
        if (IncludesAccesses)
            Record(new AuditEntry(account.Name, address, "login", port, IsChange: false), AuditOutcome.Ok);
    }

    /// <param name="user">Who has logged in.</param>
    /// <param name="address">The client's address and port.</param>
    /// <param name="kind">What the user's rules do not allow.</param>
    /// <param name="name">Of that command, key, channel or database.</param>
    public void RecordDenial(string user, string address, RefusalKind kind, string name)
    {
        if (!IncludesAccesses)
            return;
        var action = $"access {kind.ToString().ToLowerInvariant()}";
        Record(new AuditEntry(user, address, action, name, IsChange: false), AuditOutcome.Denied, "NOPERM");
    }

    /// <summary>Returns the next change for the cluster's event log, or null.</summary>
    public EventAudit? TakeEvent() => _events.TryDequeue(out var audit) ? audit : null;

    /// <summary>Renews the limits each minute. Only one thread may call it.</summary>
    public void Tick(long nowMicros)
    {
        if (nowMicros < _nextMinuteMicros)
            return;
        _nextMinuteMicros = nowMicros + MinuteMicros;
        var ended = _counts;
        lock (_gate)
            _counts = [];
        foreach (var ((action, outcome, error), count) in ended)
        {
            if (outcome != "ok" && count > LinesPerMinuteMax)
                Omitted(logger, action, outcome, Escape(error), count - LinesPerMinuteMax);
        }
    }

    /// <summary>Keeps only printable ASCII, so that a name can neither end its field nor control a terminal.</summary>
    private static string Escape(string text)
    {
        var escaped = new StringBuilder();
        foreach (var letter in text.Take(TextLengthMax))
        {
            if (letter is < ' ' or > '~' or '"' or '\\' or '=')
                escaped.Append(CultureInfo.InvariantCulture, $"\\x{(int)letter:x2}");
            else
                escaped.Append(letter);
        }
        return escaped.Append(text.Length > TextLengthMax ? "..." : "").ToString();
    }

    [LoggerMessage(5251, LogLevel.Warning, "action=\"{Action}\" outcome={Outcome} error=\"{Error}\" omitted={Count}")]
    private static partial void Omitted(ILogger logger, string action, string outcome, string error, long count);
}
