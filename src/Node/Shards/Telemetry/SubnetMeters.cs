using System.Net;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>The requests per second that the cluster port's clients in one subnet send to a shard.</summary>
/// <param name="Subnet">Its place in the list that was asked about.</param>
/// <param name="Shard">Its id.</param>
/// <param name="PerSecond">The mean since the last question.</param>
internal readonly record struct SubnetRate(int Subnet, int Shard, float PerSecond);

/// <summary>Counts the requests on the cluster port by the subnet of the client. The controller names the subnets in
/// each question, and counting starts again when they change.</summary>
internal sealed class SubnetMeters
{
    private volatile Subnet[] _subnets = [];

    /// <summary>Allocates only for the first request of a connection after the subnets have changed.</summary>
    public void Add(ref Membership client, string address, int loop, int shard)
    {
        var subnets = _subnets;
        if (subnets.Length == 0)
            return;
        if (client.Subnets != subnets)
            client = new Membership(subnets, Find(subnets, address));
        client.Meter?.Add(loop, shard, isStandalone: false);
    }

    /// <summary>Returns the mean rates since the last call. One thread at a time.</summary>
    public SubnetRate[] Take(IPNetwork[] asked, long nowMicros)
    {
        if (!asked.SequenceEqual(_subnets.Select(subnet => subnet.Network)))
            _subnets = Array.ConvertAll(asked, network => new Subnet(network, new EntryMeter(nowMicros)));
        return
        [
            .. _subnets.SelectMany((subnet, place) =>
                subnet.Meter.Take(nowMicros).Select(rate => new SubnetRate(place, rate.Shard, rate.Cluster))),
        ];
    }

    /// <summary>The smallest subnet that contains the address wins.</summary>
    private static EntryMeter? Find(Subnet[] subnets, string address)
    {
        if (!IPAddress.TryParse(address, out var parsed))
            return null;
        parsed = parsed.IsIPv4MappedToIPv6 ? parsed.MapToIPv4() : parsed;
        return subnets.Where(subnet => subnet.Network.Contains(parsed))
            .MaxBy(subnet => subnet.Network.PrefixLength)?.Meter;
    }

    internal sealed record Subnet(IPNetwork Network, EntryMeter Meter);

    /// <summary>What a connection remembers: its meter, and the list in which it was found.</summary>
    internal readonly record struct Membership(Subnet[]? Subnets, EntryMeter? Meter);
}
