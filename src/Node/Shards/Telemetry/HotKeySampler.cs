using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>Finds the keys that one event loop is asked for most often. It keeps a random sample of the last ten
/// seconds' requests, whose size does not depend on the load: at a low rate, it holds every request.</summary>
public sealed class HotKeySampler(int seed)
{
    public const int WindowSeconds = 10;

    private const int SamplesPerSecond = 300;
    private const int SamplesMax = 8192;
    private const long SecondMicros = 1_000_000;

    private readonly Lock _gate = new();
    private readonly Random _random = new(seed);
    private readonly List<Sample> _samples = [];
    private int _oldest;
    private int _meanGap = 1;
    private int _gapLeft = 1;
    private (long Number, long Requests, int Samples) _second;

    /// <summary>Called by the loop for each request that it has answered without an error.</summary>
    public void Add(Invocation request, long nowMicros)
    {
        if (--_gapLeft == 0)
            Take(request, nowMicros);
    }

    /// <summary>Adds the samples of the window to a count. Any thread.</summary>
    public void AddTo(HotKeyCounts counts, long nowMicros)
    {
        lock (_gate)
        {
            foreach (var sample in _samples.Where(each => nowMicros - each.AtMicros < WindowSeconds * SecondMicros))
            {
                counts.AddRequests(sample.Requests);
                if (sample.Keys > 0)
                    counts.AddKey(sample.CopyName(), (long)sample.Requests * sample.Keys, sample.IsWrite);
            }
        }
    }

    private void Take(Invocation request, long nowMicros)
    {
        lock (_gate)
        {
            if (_samples.Count < SamplesMax)
                _samples.Add(new Sample());
            var sample = _samples[_oldest];
            _oldest = (_oldest + 1) % SamplesMax;
            (sample.AtMicros, sample.Requests, sample.Keys) = (nowMicros, _meanGap, 0);
            ChooseKey(request, sample);
        }
        Adapt(nowMicros / SecondMicros);
        // A fixed gap could fall in step with a client's pattern of requests.
        _gapLeft = _random.Next(1, 2 * _meanGap);
    }

    /// <summary>One key, chosen at random, stands for all keys of the request.</summary>
    private void ChooseKey(Invocation request, Sample sample)
    {
        var arguments = request.Arguments.List;
        if (ShardCommands.Table.Unwrap(request.Spec, ref arguments) is not { } spec || spec.Has(CommandFlags.PubSub))
            return;
        var chosen = 0;
        foreach (var (index, _) in spec.KeysOf(arguments))
            chosen = _random.Next(++sample.Keys) == 0 ? index : chosen;
        sample.IsWrite = spec.IsWrite;
        if (sample.Keys > 0)
            sample.SetName(arguments[chosen]);
    }

    private void Adapt(long second)
    {
        _second.Requests += _meanGap;
        if (second != _second.Number)
        {
            _meanGap = (int)Math.Max(1, _second.Requests / Math.Max(1, second - _second.Number) / SamplesPerSecond);
            _second = (second, 0, 0);
        }
        else if (++_second.Samples > 2 * SamplesPerSecond)
        {
            // A burst must not push the rest of the window out of the list.
            _meanGap *= 4;
            _second.Samples = 3 * SamplesPerSecond / 2;
        }
    }

    /// <summary>Reused, so that sampling allocates nothing once the list is full.</summary>
    private sealed class Sample
    {
        private byte[] _bytes = [];
        private int _length;
        private int _slot;

        public long AtMicros { get; set; }

        /// <summary>How many requests this one stands for.</summary>
        public int Requests { get; set; }

        public int Keys { get; set; }
        public bool IsWrite { get; set; }

        public void SetName(ReadOnlySpan<byte> key)
        {
            (_length, _slot) = (key.Length, HashSlot.Of(key));
            var kept = key[..Math.Min(key.Length, KeyName.BytesMax)];
            if (_bytes.Length < kept.Length)
                _bytes = new byte[Math.Min(2 * kept.Length, KeyName.BytesMax)];
            kept.CopyTo(_bytes);
        }

        public KeyName CopyName() =>
            new(_bytes.AsSpan(0, Math.Min(_length, KeyName.BytesMax)).ToArray(), _length, _slot);
    }
}

/// <summary>The samples of all loops of a node, summed by key.</summary>
public sealed class HotKeyCounts
{
    /// <summary>Among thousands of samples, an ordinary key is seen once or twice by chance.</summary>
    private const int SamplesMin = 5;

    private readonly Dictionary<KeyName, (long Reads, long Writes, int Samples)> _keys = [];
    private long _requests;

    public void AddRequests(long count) => _requests += count;

    public void AddKey(KeyName name, long count, bool isWrite)
    {
        var (reads, writes, samples) = _keys.GetValueOrDefault(name);
        _keys[name] = isWrite ? (reads, writes + count, samples + 1) : (reads + count, writes, samples + 1);
    }

    /// <summary>The most requested keys first.</summary>
    public IReadOnlyList<HotKey> Hottest(int countMax) =>
    [
        .. _keys.Where(key => key.Value.Samples >= SamplesMin)
            .OrderByDescending(key => key.Value.Reads + key.Value.Writes).Take(countMax)
            .Select(key => new HotKey(
                key.Key, (double)key.Value.Reads / HotKeySampler.WindowSeconds,
                (double)key.Value.Writes / HotKeySampler.WindowSeconds,
                Math.Min(1, (double)(key.Value.Reads + key.Value.Writes) / _requests))),
    ];
}

/// <summary>An estimate of the load on a key. <paramref name="Share"/> is its fraction of the node's requests.
/// </summary>
public sealed record HotKey(KeyName Name, double ReadsPerSecond, double WritesPerSecond, double Share);
