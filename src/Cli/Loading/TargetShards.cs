using ShardStore.Resp;

namespace ShardStore.Cli.Loading;

/// <summary>Which slots shared a shard when the cluster was last asked. It is immutable.</summary>
internal sealed class TargetShards
{
    private readonly ushort[] _firstSlots = new ushort[HashSlot.Count];

    private TargetShards()
    {
    }

    /// <summary>Treats all slots as one shard, until a request fails for that reason.</summary>
    public static TargetShards Unknown { get; } = new();

    public int Count { get; private init; } = 1;

    /// <summary>The lowest number of replicas of any shard.</summary>
    public int Replicas { get; private init; } = 1;

    /// <summary>Reads the reply of CLUSTER SLOTS, which has one range for each shard.</summary>
    public static TargetShards Parse(RespReply ranges)
    {
        var replicas = ranges.Items.ToArray().Select(range => range.Items.Length - 2);
        var shards = new TargetShards
        {
            Count = Math.Max(1, ranges.Items.Length),
            Replicas = Math.Max(1, replicas.DefaultIfEmpty().Min()),
        };
        foreach (var range in ranges.Items.Span)
        {
            var (first, last) = ((int)range.Items.Span[0].Integer, (int)range.Items.Span[1].Integer);
            shards._firstSlots.AsSpan(first..(last + 1)).Fill((ushort)first);
        }
        return shards;
    }

    /// <summary>The first slot of the key's shard.</summary>
    public int ShardOf(ReadOnlySpan<byte> key) => Count == 1 ? 0 : _firstSlots[HashSlot.Of(key)];
}
