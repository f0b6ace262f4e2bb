using System.Net.Security;
using ShardStore.Client;

namespace ShardStore.Extensions;

/// <summary>How an application connects to a cluster: the settings of <see cref="ClientOptions"/>, which tells their
/// ranges, in a form that delegates and configuration can fill.</summary>
public sealed class ShardStoreOptions
{
    private static readonly ClientOptions s_defaults = new() { Endpoints = [] };

    /// <summary>Nodes to ask for the cluster's map, each <c>host:port</c>. One that answers is enough; give several.
    /// One text may hold several with commas between.</summary>
    public IList<string> Endpoints { get; set; } = [];

    /// <inheritdoc cref="ClientOptions.Database"/>
    public int Database { get; set; }

    /// <inheritdoc cref="ClientOptions.User"/>
    public string? User { get; set; }

    /// <inheritdoc cref="ClientOptions.Password"/>
    public string? Password { get; set; }

    /// <inheritdoc cref="ClientOptions.ClientName"/>
    public string? ClientName { get; set; }

    /// <summary>TLS settings; null for plain TCP. In configuration <c>true</c> or <c>false</c>.</summary>
    public SslClientAuthenticationOptions? Tls { get; set; }

    /// <inheritdoc cref="ClientOptions.Deadline"/>
    public TimeSpan Deadline { get; set; } = s_defaults.Deadline;

    /// <inheritdoc cref="ClientOptions.ConnectTimeout"/>
    public TimeSpan ConnectTimeout { get; set; } = s_defaults.ConnectTimeout;

    /// <inheritdoc cref="ClientOptions.UnacknowledgedMax"/>
    public TimeSpan UnacknowledgedMax { get; set; } = s_defaults.UnacknowledgedMax;

    /// <inheritdoc cref="ClientOptions.AttemptsMax"/>
    public int AttemptsMax { get; set; } = s_defaults.AttemptsMax;

    /// <inheritdoc cref="ClientOptions.BackoffMin"/>
    public TimeSpan BackoffMin { get; set; } = s_defaults.BackoffMin;

    /// <inheritdoc cref="ClientOptions.BackoffMax"/>
    public TimeSpan BackoffMax { get; set; } = s_defaults.BackoffMax;

    /// <inheritdoc cref="ClientOptions.PendingPerNodeMax"/>
    public int PendingPerNodeMax { get; set; } = s_defaults.PendingPerNodeMax;

    /// <inheritdoc cref="ClientOptions.UnsentBytesMax"/>
    public int UnsentBytesMax { get; set; } = s_defaults.UnsentBytesMax;

    /// <inheritdoc cref="ClientOptions.LanesMax"/>
    public int LanesMax { get; set; } = s_defaults.LanesMax;

    /// <inheritdoc cref="ClientOptions.MapRefreshMin"/>
    public TimeSpan MapRefreshMin { get; set; } = s_defaults.MapRefreshMin;

    /// <inheritdoc cref="ClientOptions.FollowReadWeights"/>
    public bool FollowReadWeights { get; set; } = s_defaults.FollowReadWeights;

    /// <inheritdoc cref="ClientOptions.Zone"/>
    public string? Zone { get; set; }

    internal ClientOptions ToClientOptions() => new()
    {
        Endpoints = [.. Endpoints.SelectMany(SplitList)],
        Database = Database,
        User = User,
        Password = Password,
        ClientName = ClientName,
        Tls = Tls,
        Deadline = Deadline,
        ConnectTimeout = ConnectTimeout,
        UnacknowledgedMax = UnacknowledgedMax,
        AttemptsMax = AttemptsMax,
        BackoffMin = BackoffMin,
        BackoffMax = BackoffMax,
        PendingPerNodeMax = PendingPerNodeMax,
        UnsentBytesMax = UnsentBytesMax,
        LanesMax = LanesMax,
        MapRefreshMin = MapRefreshMin,
        FollowReadWeights = FollowReadWeights,
        Zone = Zone,
    };

    private static string[] SplitList(string text) =>
        text.Split([',', ';', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
