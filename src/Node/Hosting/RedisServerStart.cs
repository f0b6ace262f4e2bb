using Microsoft.Extensions.Logging;
using ShardStore.Node.Interfaces.Admin.Endpoints;

namespace ShardStore.Node.Hosting;

/// <summary>The start of a node that replaces redis-server. Tools take a reply to PING, or Redis' line in the log, to
/// mean that they can write, so both wait until the node is ready.</summary>
internal sealed partial class RedisServerStart(NodeRuntime node, RedisServerOptions options)
{
    /// <summary>After so long, clients are admitted anyway, so that they get an error that names the problem.</summary>
    public const long WaitMicrosMax = 30_000_000;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    private readonly HealthEndpoints _health = new(node.Admin!.Context);

    public async Task<bool> IsReadyAsync() =>
        (await _health.ReasonsAsync(allowsLeaderless: false, CancellationToken.None)).Count == 0;

    /// <summary>Called once the node accepts clients.</summary>
    public async Task AnnounceAsync(CancellationToken stop)
    {
        foreach (var name in options.IgnoredOptions)
            Ignored(node.Logger, name);
        while (!await IsReadyAsync())
        {
            await Task.Delay(s_pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stop.IsCancellationRequested)
                return;
        }
        if (node.Resp.State.Users.Accounts.Open is not null)
            NoPassword(node.Logger);
        var standalone = node.Options.StandaloneListen ?? node.Options.Tls.StandaloneListen!;
        Ready(node.Logger, standalone.Port, node.Options.AdminListen.Port);
    }

    /// <summary>Testcontainers for Go also waits for the asterisk with which Redis marks a notice.</summary>
    [LoggerMessage(EventId = 4091, Level = LogLevel.Information,
        Message = "* Ready to accept connections on port {Port}; the dashboard is on port {AdminPort}")]
    private static partial void Ready(ILogger logger, int port, int adminPort);

    [LoggerMessage(EventId = 4092, Level = LogLevel.Warning,
        Message = "No password is set, so anyone who can reach this node can read and change its data; set one with "
            + "--requirepass")]
    private static partial void NoPassword(ILogger logger);

    [LoggerMessage(EventId = 4093, Level = LogLevel.Information,
        Message = "--{Option} has no effect in ShardStore")]
    private static partial void Ignored(ILogger logger, string option);
}
