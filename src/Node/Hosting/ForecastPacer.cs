using ShardStore.Node.Network.Clocks;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Hosting;

/// <summary>Makes a round of forecasts wait for spare CPU between its steps. The wait is bounded, because the round
/// also decides on repairs and on the relief of this very node. For one thread at a time.</summary>
internal sealed class ForecastPacer
{
    private const long PatienceMicrosMax = 2_000_000;

    /// <summary>Rounds wait for at most this share of the time.</summary>
    private const double WaitShareMax = 0.3;

    private double _patienceMicros = PatienceMicrosMax;
    private long _lastMicros = SystemClock.NowMicros;

    public void Pause()
    {
        var nowMicros = SystemClock.NowMicros;
        _patienceMicros = Math.Min(PatienceMicrosMax, _patienceMicros + (WaitShareMax * (nowMicros - _lastMicros)));
        _lastMicros = nowMicros;
        if (_patienceMicros <= 0)
            return;
        BackgroundPool.Shared.WaitForSpare((long)_patienceMicros);
        _patienceMicros -= SystemClock.NowMicros - nowMicros;
    }
}
