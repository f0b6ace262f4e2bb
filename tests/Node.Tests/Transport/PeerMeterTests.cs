using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Tests.Transport;

public sealed class PeerMeterTests
{
    private const long Second = 1_000_000;
    private readonly PeerMeter _meter = new();
    private long _nowMicros = 100 * Second;

    private PeerLink Link => _meter.Link(isConnected: true);

    [Fact]
    public void A_busy_peer_does_not_look_distant_but_a_longer_route_shows_within_a_minute()
    {
        for (var second = 0; second < 120; second++)
            Receive(Second, rttMicros: second % 20 == 0 ? 2_000 : 90_000);
        Assert.Equal(2_000, Link.MinRttMicros);
        Assert.True(Link.RttMicros > 50_000);
        for (var second = 0; second < 62; second++)
            Receive(Second, rttMicros: 80_000);
        Assert.Equal(80_000, Link.MinRttMicros);
    }

    [Fact]
    public void An_old_echo_is_ignored_and_a_silence_starts_the_minimum_again()
    {
        Receive(Second, rttMicros: 5_000);
        Receive(70 * Second, rttMicros: 10, heldMicros: 60 * Second);
        Assert.Equal(5_000, Link.MinRttMicros);
        Receive(Second, rttMicros: 9_000);
        Assert.Equal(9_000, Link.MinRttMicros);
    }

    [Theory]
    [InlineData(500, 100_000_000, TransportLimits.BulkCreditBytes)]
    [InlineData(100_000, 10_000_000, TransportLimits.BulkCreditBytes)]
    [InlineData(100_000, 1_000_000_000, TransportLimits.BulkCreditBytesMax)]
    public void The_credit_grows_only_where_it_limits_a_copy(long rttMicros, long bytesPerSecond, long creditBytes)
    {
        _meter.OnBulkSent(_nowMicros, 0, int.MaxValue);
        for (long trip = 0, taken = 0; trip < 40; trip++)
        {
            taken += Math.Min(_meter.CreditBytes, bytesPerSecond * rttMicros / Second);
            Receive(rttMicros, rttMicros, bytesTaken: taken);
        }
        Assert.Equal(creditBytes, _meter.CreditBytes);
    }

    [Fact]
    public void A_trickle_of_small_chunks_is_not_taken_for_the_bandwidth()
    {
        _meter.OnBulkSent(_nowMicros, 0, 32_000);
        for (long sent = 32_000; sent < 500_000; sent += 500)
        {
            _meter.OnBulkSent(_nowMicros, sent, 500);
            Receive(50_000, rttMicros: 80_000, bytesTaken: sent);
        }
        Assert.Equal(0, Link.BandwidthBytesPerSecond);
    }

    private void Receive(long afterMicros, long rttMicros, long heldMicros = 0, long bytesTaken = 0)
    {
        _nowMicros += afterMicros;
        _meter.OnFrame(new PeerFrameHead(1, _nowMicros - rttMicros - heldMicros, heldMicros, bytesTaken), _nowMicros);
    }
}
