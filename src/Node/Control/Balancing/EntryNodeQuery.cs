using System.Collections.Immutable;
using System.Net;
using System.Text;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Finds the entry node and the clients' zones of each shard, from the <see cref="EntryMeter"/> and the
/// <see cref="SubnetMeters"/> of all nodes that answer. On the first loop.
/// <code>
/// rates:   reply (shard:4 standalone:float32 cluster:float32)*
/// subnets: request (subnet as text)*, reply (place:4 shard:4 rate:float32)*
/// </code></summary>
internal static class EntryNodeQuery
{
    private static readonly Question<Empty, EntryRate[]> s_rates =
        new(ControlKind.EntryRates, Formats.NoRequest, Formats.Rows<EntryRate>());

    private static readonly Question<IPNetwork[], SubnetRate[]> s_subnets = new(
        ControlKind.SubnetRates,
        new(
            subnets => new() { Arguments = [.. subnets.Select(subnet => Encoding.UTF8.GetBytes(subnet.ToString()))] },
            request => [.. request.Arguments.Select(text => IPNetwork.Parse(Encoding.UTF8.GetString(text)))]),
        Formats.Rows<SubnetRate>());

    public static void Serve(
        QuestionExchange questions, Func<EntryRate[]> take, Func<IPNetwork[], SubnetRate[]> takeBySubnet)
    {
        questions.Serve(s_rates, _ => take());
        questions.Serve(s_subnets, subnets => takeBySubnet(subnets));
    }

    public static void Ask(
        QuestionExchange questions, ShardMap map, ImmutableArray<ClientSubnet> subnets,
        Action<IReadOnlyDictionary<int, EntryNode>> done)
    {
        questions.Gather(map.Nodes.Select(node => node.Number), s_rates, default, answers =>
        {
            var rates = answers.SelectMany(each => each.Answer.Value ?? [], (each, row) => (map.Node(each.Node)!, row));
            if (subnets.IsEmpty)
            {
                done(Combine(rates, []));
                return;
            }
            IPNetwork[] networks = [.. subnets.Select(client => IPNetwork.Parse(client.Subnet))];
            var answering = answers.Where(each => each.Answer.Ok).Select(each => each.Node);
            questions.Gather(answering, s_subnets, networks, bySubnet => done(Combine(rates, bySubnet
                .SelectMany(each => each.Answer.Value ?? []).Select(row => (subnets[row.Subnet].Zone, row)))));
        });
    }

    private static Dictionary<int, EntryNode> Combine(
        IEnumerable<(NodeEntry Node, EntryRate Rate)> rates, IEnumerable<(string Zone, SubnetRate Rate)> bySubnet)
    {
        var entries = new Dictionary<int, EntryNode>();
        var zones = new Dictionary<(int Shard, string Zone, bool IsStandalone), double>();
        foreach (var (node, (shard, standalone, cluster)) in rates)
        {
            var known = entries.GetValueOrDefault(shard);
            var total = known.TotalPerSecond + standalone + cluster;
            entries[shard] = standalone > known.PerSecond
                ? new EntryNode(new NodeId(node.Number), standalone, total)
                : known with { TotalPerSecond = total };
            Add((shard, node.Zone, true), standalone);
        }
        foreach (var (zone, rate) in bySubnet)
            Add((rate.Shard, zone, false), rate.PerSecond);
        var ofShard = zones.Where(each => each.Value > 0).ToLookup(
            each => each.Key.Shard, each => new ZoneRate(each.Key.Zone, each.Key.IsStandalone, each.Value));
        return entries.ToDictionary(each => each.Key, each => each.Value with { Zones = [.. ofShard[each.Key]] });

        void Add((int, string, bool) key, double perSecond) => zones[key] = zones.GetValueOrDefault(key) + perSecond;
    }
}
