using System.Net;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Tests.Topology;

public sealed class ClientZoneTests
{
    [Fact]
    public void Requests_count_for_the_smallest_subnet_that_contains_the_client()
    {
        var meters = new SubnetMeters();
        IPNetwork[] subnets = [IPNetwork.Parse("10.0.0.0/8"), IPNetwork.Parse("10.1.0.0/16")];
        string[] addresses = ["10.2.0.1", "10.1.0.1", "::ffff:10.1.0.2", "192.168.0.1", "fd00::1", "?"];
        var clients = new SubnetMeters.Membership[addresses.Length];

        Assert.Empty(Count(subnets, seconds: 1));
        Assert.Equal([new(0, 7, 1), new SubnetRate(1, 7, 2)], Count(subnets, seconds: 2));

        // Open connections follow a change of the policy.
        Assert.Empty(Count([subnets[0]], seconds: 3));
        Assert.Equal([new SubnetRate(0, 7, 3)], Count([subnets[0]], seconds: 4));

        SubnetRate[] Count(IPNetwork[] asked, int seconds)
        {
            for (var i = 0; i < clients.Length; i++)
                meters.Add(ref clients[i], addresses[i], loop: 0, shard: 7);
            return meters.Take(asked, seconds * 1_000_000L);
        }
    }
}
