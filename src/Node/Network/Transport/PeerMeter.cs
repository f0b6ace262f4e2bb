namespace ShardStore.Node.Network.Transport;

/// <summary>Round-trip time, bandwidth and traffic of one peer, measured on the frames that flow anyway. Thread-safe.
/// </summary>
internal sealed class PeerMeter
{
    // Short: on a fast link a queue of bulk drains in less than 50 ms, and a window ends where the queue runs empty.
    private const int BandwidthWindowMicros = 5_000;
    private const int BandwidthWindowBytes = 64 * 1024;
    private const int LargeChunkBytes = 16 * 1024;

    /// <summary>The minimum round trip is that of the current window and the one before.</summary>
    private const long MinimumWindowMicros = 30_000_000;

    /// <summary>The two clocks drift apart while the peer holds an echo, which would make a round trip look shorter.
    /// </summary>
    private const long HeldMicrosMax = 1_000_000;

    private readonly Lock _gate = new();
    private long _rttMicros;
    private long _rttSampledMicros;
    private long _minRttMicros;
    private (long StartMicros, long RttMicros) _minimum;
    private long _bandwidthBytesPerSecond;
    private long _creditBytes = TransportLimits.BulkCreditBytes;
    private long _lastReceivedMicros;
    private long _windowStartMicros;
    private long _windowStartBytes;
    private long _largeEndBytes;
    private LinkTraffic _sent;

    /// <summary>How many bulk bytes may be unacknowledged. It is twice what the link has carried in a round trip, so it
    /// grows for as long as it is what limits a copy.</summary>
    public long CreditBytes => Volatile.Read(ref _creditBytes);

    public PeerLink Link(bool isConnected)
    {
        lock (_gate)
        {
            return new PeerLink(isConnected, _rttMicros, _bandwidthBytesPerSecond, _lastReceivedMicros)
            {
                MinRttMicros = _minRttMicros,
                RttSampledMicros = _rttSampledMicros,
                Sent = _sent,
            };
        }
    }

    /// <summary>A new connection: byte counts start at 0 again, the estimates stay.</summary>
    public void OnConnected()
    {
        lock (_gate)
            (_windowStartMicros, _windowStartBytes) = (0, 0);
    }

    /// <summary>Bandwidth is measured only while large chunks are unacknowledged. On a long link some small one always
    /// is, and their rate says nothing about the link. The first window starts when an acknowledgment can first arrive.
    /// </summary>
    public void OnBulkSent(long nowMicros, long bytesSentBefore, int length)
    {
        if (length < LargeChunkBytes)
            return;
        lock (_gate)
        {
            if (_windowStartMicros == 0)
                (_windowStartMicros, _windowStartBytes) = (nowMicros + _minRttMicros, bytesSentBefore);
            _largeEndBytes = bytesSentBefore + length;
        }
    }

    public void OnSent(in LinkTraffic frame)
    {
        lock (_gate)
            _sent = _sent.Plus(frame);
    }

    public void OnFrame(in PeerFrameHead head, long nowMicros)
    {
        lock (_gate)
        {
            _lastReceivedMicros = nowMicros;
            var rtt = nowMicros - head.EchoedAt - head.HeldMicros;
            if (head.EchoedAt > 0 && rtt >= 0 && head.HeldMicros <= HeldMicrosMax)
                MeasureRoundTrip(Math.Max(1, rtt), nowMicros);
            MeasureBandwidth(head.BulkBytesTaken, nowMicros);
            if (head.BulkBytesTaken >= _largeEndBytes)
                _windowStartMicros = 0;
        }
    }

    private void MeasureRoundTrip(long rtt, long nowMicros)
    {
        _rttMicros = _rttMicros == 0 ? rtt : _rttMicros + ((rtt - _rttMicros) / 8);
        if (_minRttMicros == 0 || nowMicros - _rttSampledMicros > 2 * MinimumWindowMicros)
            (_minRttMicros, _minimum) = (rtt, (nowMicros, rtt));
        else if (nowMicros - _minimum.StartMicros > MinimumWindowMicros)
            (_minRttMicros, _minimum) = (_minimum.RttMicros, (nowMicros, rtt));
        _minimum.RttMicros = Math.Min(_minimum.RttMicros, rtt);
        (_minRttMicros, _rttSampledMicros) = (Math.Min(_minRttMicros, rtt), nowMicros);
    }

    /// <summary>Acknowledgments come in bursts, so a window that is shorter than a round trip would overestimate.
    /// </summary>
    private void MeasureBandwidth(long bytesTaken, long nowMicros)
    {
        var micros = nowMicros - _windowStartMicros;
        var bytes = bytesTaken - _windowStartBytes;
        if (_windowStartMicros == 0 || micros < Math.Max(BandwidthWindowMicros, _minRttMicros)
            || bytes < BandwidthWindowBytes)
            return;
        var rate = (long)(bytes * 1_000_000.0 / micros);
        _bandwidthBytesPerSecond = _bandwidthBytesPerSecond == 0
            ? rate
            : _bandwidthBytesPerSecond + ((rate - _bandwidthBytesPerSecond) / 4);
        (_windowStartMicros, _windowStartBytes) = (nowMicros, bytesTaken);
        var carried = (long)(_bandwidthBytesPerSecond * (_minRttMicros / 1e6));
        Volatile.Write(
            ref _creditBytes,
            Math.Clamp(2 * carried, TransportLimits.BulkCreditBytes, TransportLimits.BulkCreditBytesMax));
    }
}
