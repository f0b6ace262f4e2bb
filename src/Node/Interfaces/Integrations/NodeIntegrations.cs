using System.Net;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>Tells load balancers, people's pagers and collectors of metrics how the node and its cluster are.</summary>
public sealed class NodeIntegrations : IAsyncDisposable
{
    private static readonly TimeSpan s_alertTimeout = TimeSpan.FromSeconds(10);

    private readonly AgentListener? _agent;
    private readonly AlertPublisher? _alerts;
    private readonly MetricsExporter? _metrics;

    public NodeIntegrations(NodeOptions node, AdminServer server, ILogger logger)
    {
        var options = node.Surroundings;
        // It may be refused, and then nothing else may run yet.
        var target = OtlpTarget.Of(options.OtlpEndpoint);
        var admin = server.Context;
        if (options.AgentListen is { } listen)
            _agent = Listen(listen, admin, logger);
        if (options.AlertUrl is { } url)
            _alerts = new(admin.Source, new Webhook(url, options.AlertTokenFile, s_alertTimeout), logger);
        if (target is not null)
            _metrics = new MetricsExporter(admin, target, node.Id, logger);
    }

    public async ValueTask DisposeAsync()
    {
        if (_metrics is not null)
            await _metrics.DisposeAsync();
        if (_alerts is not null)
            await _alerts.DisposeAsync();
        if (_agent is not null)
            await _agent.DisposeAsync();
    }

    private static AgentListener Listen(IPEndPoint listen, AdminContext admin, ILogger logger)
    {
        var reading = new AgentReading(admin.Source, new OwnOutlook(admin.Source, admin.Relay));
        AgentListener? agent = null;
        PortBinding.Bind("agent-listen", listen, () => agent = new AgentListener(listen, reading, logger));
        return agent!;
    }
}
