using ShardStore.Client;
using ShardStore.Tests.Load;

namespace ShardStore.Tests.Nodes;

/// <summary>Fills one shard with values as applications have them: 100 bytes to 4 KiB, most of them small, half of each
/// compressible.</summary>
internal static class MoveFilling
{
    private const int BatchKeys = 256;
    private const int BytesMin = 100;
    private const int BytesMax = 4096;
    private static readonly byte[] Noise = NewNoise();

    private static ReadOnlySpan<byte> Text => "{\"name\":\"value\",\"state\":\"active\"}"u8;

    /// <summary>Writes values of <paramref name="bytes"/> in all; returns how many.</summary>
    public static async Task<int> RunAsync(ShardStoreClient client, int shard, int shards, long bytes)
    {
        var sizes = new Random(1);
        var batch = new List<KeyValuePair<KvBytes, KvBytes>>();
        var (written, count) = (0L, 0);
        foreach (var key in CheckedLoad.KeysOf(shard - 1, shards, "user:", int.MaxValue))
        {
            var length = (int)(BytesMin * Math.Pow((double)BytesMax / BytesMin, sizes.NextDouble()));
            batch.Add(new(key, ValueOf(sizes.Next(Noise.Length - BytesMax), length)));
            (written, count) = (written + length, count + 1);
            if (batch.Count < BatchKeys && written < bytes)
                continue;
            foreach (var result in await client.SetManyAsync(batch))
                result.EnsureDone();
            batch.Clear();
            if (written >= bytes)
                break;
        }
        return count;
    }

    private static byte[] ValueOf(int from, int length)
    {
        var value = new byte[length];
        Noise.AsSpan(from, length / 2).CopyTo(value);
        for (var i = length / 2; i < length; i++)
            value[i] = Text[i % Text.Length];
        return value;
    }

    private static byte[] NewNoise()
    {
        var noise = new byte[1 << 20];
        new Random(2).NextBytes(noise);
        return noise;
    }
}
