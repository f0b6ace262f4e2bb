using ShardStore.Balancer;
using ShardStore.Node.Interfaces.Server.Admission;

namespace ShardStore.Node.Tests.Admission;

public sealed class FairSchedulerTests
{
    private const long PromptMicros = 3 * AdmissionWindow.UsualTargetMicros;

    private static readonly TenantRules s_one = new() { Name = "one" };
    private static readonly TenantRules s_other = new() { Name = "other" };

    private readonly ModelCluster _cluster = new(loops: 3);

    [Fact]
    public void A_light_client_never_waits_beside_deep_pipelines_that_use_the_whole_capacity()
    {
        ModelClient[] bulk = [.. Enumerable.Range(0, 3).SelectMany(loop => _cluster.Add(17, 1000, loop: loop))];
        var light = _cluster.Add(1, depth: 1)[0];
        _cluster.Run(1);
        // Long enough for a standing queue to be mistaken for a slow disk several times.
        _cluster.Run(20);

        Assert.Equal(0, light.Waits);
        Assert.InRange(light.MicrosMax, 1, 2 * PromptMicros);
        Assert.InRange(PartOf(bulk), 0.95, 1.01);
    }

    [Fact]
    public void A_tenant_that_uses_less_than_its_share_never_waits_for_the_pipelines_of_another()
    {
        _cluster.Add(30, 1000, s_other);
        var calm = _cluster.Add(2, depth: 8, s_one);
        Settle();
        Assert.All(calm, client => Assert.Equal(0, client.Waits));
    }

    [Fact]
    public void Connections_get_equal_units_whatever_their_depth_and_the_size_of_their_commands()
    {
        ModelClient[] all = [.. _cluster.Add(4, 1000), .. _cluster.Add(4, 200), .. _cluster.Add(2, 1000, units: 400)];
        Settle();
        Assert.All(all, client => Assert.InRange(PartOf(client), 0.09, 0.11));
    }

    [Theory]
    [InlineData(1, 1000)]
    [InlineData(63, 16)]
    public void One_deep_pipeline_and_many_short_ones_never_wait(int connections, int depth)
    {
        var clients = _cluster.Add(connections, depth);
        _cluster.Run(3);
        Assert.All(clients, client => Assert.Equal(0, client.Waits));
    }

    [Theory]
    [InlineData(30, 1000, 3)]
    [InlineData(300, 8, 30)]
    public void Tenants_share_by_weight_and_not_by_connections(int many, int depth, int few)
    {
        var first = _cluster.Add(many, depth, s_one);
        var second = _cluster.Add(few, 10 * depth, s_other with { Weight = 3 });
        Settle();
        Assert.InRange(PartOf(second) / PartOf(first), 2.8, 3.2);
        Assert.InRange(PartOf(first) + PartOf(second), 0.95, 1.01);
    }

    [Fact]
    public void Weights_also_apply_to_tenants_on_different_loops()
    {
        var (first, second) = (_cluster.Add(10, 1000, s_one), _cluster.Add(10, 1000, s_other, loop: 1));
        (first[0].Lane.Budget.RelativeWeight, second[0].Lane.Budget.RelativeWeight) = (0.4, 1.2);
        Settle();
        Assert.InRange(PartOf(second) / PartOf(first), 1.5, 4);
    }

    [Fact]
    public void A_reservation_is_served_first_and_the_rest_is_shared_by_weight()
    {
        var reserved = _cluster.Add(5, 1000, s_one with { ReservedUnits = ModelCluster.UnitsPerSecond / 2 });
        _cluster.Add(20, 1000, s_other with { Weight = 4 });
        Settle();
        Assert.InRange(PartOf(reserved), 0.57, 0.63);
    }

    [Fact]
    public void A_maximum_holds_and_leaves_the_rest_to_the_others()
    {
        var limited = _cluster.Add(10, 1000, s_one with { Weight = 100, UnitsMax = ModelCluster.UnitsPerSecond / 10 });
        Settle();
        Assert.InRange(PartOf(limited), 0.097, 0.103);
        var other = _cluster.Add(2, 1000, s_other);
        Settle();
        Assert.InRange(PartOf(limited), 0.097, 0.103);
        Assert.InRange(PartOf(other), 0.85, 0.91);
    }

    [Fact]
    public void A_slow_disk_does_not_reduce_the_throughput_and_leaves_no_queue_behind()
    {
        var bulk = _cluster.Add(50, 1000);
        Settle();
        _cluster.DelayMicros = 60_000;
        _cluster.Run(4);
        _cluster.Run(8);
        Assert.InRange(PartOf(bulk), 0.85, 1.01);

        _cluster.DelayMicros = 1_000;
        _cluster.Run(5);
        _cluster.Run(1);
        Assert.All(bulk, client => Assert.InRange(client.MicrosMax, 1, PromptMicros));
    }

    [Fact]
    public void A_stall_of_the_machine_has_no_lasting_effect()
    {
        var bulk = _cluster.Add(50, 1000);
        Settle();
        _cluster.Stall(3_000_000);
        _cluster.Run(0.2);
        _cluster.Run(1);
        Assert.InRange(PartOf(bulk), 0.95, 1.02);
        Assert.All(bulk, client => Assert.InRange(client.MicrosMax, 1, PromptMicros));
    }

    [Fact]
    public void Requests_that_are_stuck_neither_pile_up_nor_keep_out_the_others()
    {
        var (stuck, others) = (_cluster.Add(20, 1000), _cluster.Add(5, 1000));
        Settle();
        Array.ForEach(stuck, client => client.IsStuck = true);
        _cluster.Run(4);
        var held = stuck.Sum(client => client.InFlight);
        _cluster.Run(1);
        Assert.InRange(PartOf(others), 0.95, 1.02);
        Assert.Equal(held, stuck.Sum(client => client.InFlight));
        Assert.InRange(stuck.Average(client => client.InFlight), 1, 2 * FairScheduler.TurnUnits);
    }

    [Fact]
    public void Bulk_loads_get_a_longer_queue_only_while_they_are_alone()
    {
        var (bulk, window) = (_cluster.Add(50, 1000), _cluster.Loops[0].Window);
        window.IsBulkOnly = true;
        Settle();
        Assert.InRange(bulk.Max(client => client.MicrosMax), PromptMicros, 2 * AdmissionWindow.BulkTargetMicros);
        window.IsBulkOnly = false;
        _cluster.Run(0.25);
        _cluster.Run(1);
        Assert.InRange(bulk.Max(client => client.MicrosMax), 1, PromptMicros);
    }

    private static double PartOf(params ModelClient[] clients) =>
        clients.Sum(client => client.UnitsPerSecond) / ModelCluster.UnitsPerSecond;

    private void Settle()
    {
        _cluster.Run(2);
        _cluster.Run(3);
    }
}
