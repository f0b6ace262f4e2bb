using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Integrations;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Node.Tests.Surroundings;

/// <summary>The port that agent checks ask, of a node that is not the controller.</summary>
public sealed class AgentListenerTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private readonly TestCluster _cluster = new();
    private readonly ControllerRelay _relay = new("n2");
    private TestSource _source = null!;
    private AdminBench _controller = null!;
    private AgentListener _agent = null!;

    public async ValueTask InitializeAsync()
    {
        _controller = await AdminBench.StartAsync(_cluster.SourceOf(1));
        _cluster.Apply(new ReportNode(_cluster.State.Nodes[1] with
        {
            AdminPort = _controller.Server.EndPoint.Port,
        }));
        _source = _cluster.SourceOf(2);
        var reading = new AgentReading(_source, new OwnOutlook(_source, _relay));
        _agent = new AgentListener(new IPEndPoint(IPAddress.Loopback, 0), reading, NullLogger.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        await _agent.DisposeAsync();
        await _controller.DisposeAsync();
        _relay.Dispose();
    }

    [Fact]
    public async Task A_node_that_can_serve_is_ready_and_one_that_drains_or_is_stuck_is_not()
    {
        await WaitAsync("up 100%\n");
        _cluster.Apply(new SetDraining(2, true));
        await WaitAsync("up 0%\n");
        _source.IsStuck = true;
        await WaitAsync("down #the node's event loop is not responding\n");
        _source.IsStuck = false;
        _cluster.Apply(new SetDraining(2, false));
        await WaitAsync("up 100%\n");
    }

    [Fact]
    public async Task A_drain_in_the_proxy_is_not_cancelled()
    {
        var reading = new AgentReading(_source, new OwnOutlook(_source, _relay));
        Assert.Equal("up 100%\n", (await reading.ReadAsync(default)).Line);
    }

    [Fact]
    public async Task The_forecast_is_the_controllers()
    {
        // More than the policy allows, for so long that it counts as lasting.
        _cluster.Pass(60, cpuShare: 1.5f, 1, 2, 3, 4);
        _cluster.Decide();
        // The agent may have asked just before that decision, and asks again only after its clock has advanced.
        _cluster.Pass(5, cpuShare: 1.5f, 1, 2, 3, 4);
        await WaitAsync("up 53%\n");
    }

    [Fact]
    public async Task What_a_check_sends_first_does_not_cost_it_the_answer()
    {
        await WaitAsync("up 100%\n");
        Assert.Equal("up 100%\n", await AskAsync("are you there?\n"));
    }

    private async Task WaitAsync(string line)
    {
        using var deadline = new CancellationTokenSource(Patience);
        string seen;
        while ((seen = await AskAsync("")) != line)
        {
            Assert.False(deadline.IsCancellationRequested, $"still answers {seen}");
            await Task.Delay(20);
        }
    }

    private async Task<string> AskAsync(string first)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(_agent.EndPoint);
        await client.Client.SendAsync(System.Text.Encoding.ASCII.GetBytes(first));
        using var reader = new StreamReader(client.GetStream());
        return await reader.ReadToEndAsync();
    }
}
