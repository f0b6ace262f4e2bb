using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Scaling;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Tests.Admin;
using Xunit;

namespace ShardStore.Node.Tests.Scaling;

/// <summary>The real steps and the real metadata in virtual time, with simulated machines and moves.</summary>
internal sealed class ScalingWorld
{
    public const int NodesMax = 7;

    public TestCluster Cluster { get; } = new();

    public ScalingRules Rules { get; set; } =
        new() { Mode = ScalingMode.Automatic, MinNodes = 4, MaxNodes = NodesMax, ProgressTimeoutSeconds = 30 };

    public double Load { get; set; }

    public ScaleConditions Conditions { get; set; } = new() { IsEven = true };

    public SortedSet<string> Machines { get; } = ["n1", "n2", "n3", "n4"];

    public MetaView View => Cluster.ViewOf(1);

    public ScalingRecord Record => View.Scaling;

    public ScaleSteps Steps()
    {
        var view = View;
        var forecast = new QuantileForecast(
            300, ForecastLevels.All, [.. Enumerable.Repeat(Load, ForecastLevels.Count)], "test", ForecastState.Ok);
        var policy = BalancingPolicy.Default with { Scaling = Rules };
        var demand = new NodeDemand(forecast, Load, 0);
        var plan = new ScaleOutlook(Cluster.WallMs, new(demand, view.Nodes.Length, 9, policy))
        {
            IsCalibrated = true,
            FillEstimateSeconds = 2,
        };
        return new ScaleSteps(view, Rules, plan, Conditions with { Leaver = view.Nodes[^1] }, Cluster.WallMs);
    }

    /// <summary>One second of the controller. Returns whether it called the provider.</summary>
    public bool Turn(bool hasEffect = true, string? failure = null, bool diesInCall = false)
    {
        Cluster.WallMs += 1000;
        var step = Steps().Next();
        Assert.True(step.Change is null || Cluster.Apply(step.Change).Ok);
        if (!step.CallsProvider)
            return false;
        var request = ScaleRequest.Of(View);
        // A machine may try to join while the provider is about to stop it.
        if (request.Action == ScaleRequest.ScaleIn)
            Join();
        if (hasEffect && request.Action == ScaleRequest.ScaleIn)
            Machines.IntersectWith(request.Members);
        while (hasEffect && Machines.Count < request.Nodes)
            Machines.Add($"m{request.Sequence}-{Machines.Count}");
        Assert.True(diesInCall || Cluster.Apply(Steps().AfterCall(failure).Change!).Ok);
        return true;
    }

    public void Join()
    {
        var known = View.Nodes.Concat(View.Removed.Values).Select(node => node.Name);
        if (Machines.Except(known).FirstOrDefault() is { } name)
            Cluster.Apply(new AdmitNode(View.Nodes[0] with { Name = name }, name));
    }

    /// <summary>Gives every added node a replica, unless it is draining.</summary>
    public void Balance()
    {
        var shard = Cluster.State.Shards[1];
        var added = View.Nodes.Skip(TestCluster.Nodes).Where(node => !node.Draining)
            .Select(node => shard.Replicas[0] with { Node = node.Number });
        Cluster.Replace(shard with { Replicas = [.. shard.Replicas.Take(3), .. added] });
    }

    public void Run(int seconds)
    {
        for (; seconds > 0; seconds--)
        {
            Turn();
            Join();
            Balance();
        }
    }
}
