using System.Buffers.Binary;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage;

namespace ShardStore.Node.Control.Consensus;

/// <summary>Applies commands that were decided elsewhere, and remembers with each how far in the order the state is. An
/// entry is the command's position (8 bytes, little-endian) and the command.</summary>
internal sealed class OrderedMachine : IGroupMachine
{
    private readonly MetaStateMachine _inner;

    public OrderedMachine(MetaStateMachine inner)
    {
        _inner = inner;
        Position = ReadPosition(inner.Store);
    }

    /// <summary>Of the newest command in the state.</summary>
    public ulong Position { get; private set; }

    public MetaStateMachine Inner => _inner;

    public IKeyValueStore Store => _inner.Store;

    public long ClockMs => _inner.ClockMs;

    public bool MayRunInBackground => _inner.MayRunInBackground;

    private static ReadOnlySpan<byte> Key => "position"u8;

    /// <summary>On the loop, with the entry, after it was applied.</summary>
    public event Action<ulong, ReadOnlyMemory<byte>>? Applied;

    /// <summary>On the loop: another store has taken the place of the one before.</summary>
    public event Action? Replaced;

    public static byte[] Entry(ulong position, ReadOnlySpan<byte> command)
    {
        var entry = new byte[sizeof(ulong) + command.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(entry, position);
        command.CopyTo(entry.AsSpan(sizeof(ulong)));
        return entry;
    }

    public static ulong PositionOf(ReadOnlyMemory<byte> entry) => BinaryPrimitives.ReadUInt64LittleEndian(entry.Span);

    public static ReadOnlyMemory<byte> CommandOf(ReadOnlyMemory<byte> entry) => entry[sizeof(ulong)..];

    public bool Apply(ulong index, ReadOnlySpan<byte> payload, IProposal? waiting, Func<bool>? isOutOfTime = null)
    {
        var position = BinaryPrimitives.ReadUInt64LittleEndian(payload);
        if (position <= Position)
            throw new InvalidOperationException($"command {position} was to be applied behind {Position}");
        Position = position;
        Store.Put(KeySpace.User, Key, payload[..sizeof(ulong)], 0, index);
        var command = payload[sizeof(ulong)..];
        _inner.Apply(index, command, waiting);
        Applied?.Invoke(Position, command.ToArray());
        return true;
    }

    public IGroupMachine Beside(IKeyValueStore store, long clockMs) =>
        new OrderedMachine((MetaStateMachine)_inner.Beside(store, clockMs));

    public void OnStoreReplaced(IKeyValueStore store, long clockMs)
    {
        Position = ReadPosition(store);
        _inner.OnStoreReplaced(store, clockMs);
        Replaced?.Invoke();
    }

    public static ulong ReadPosition(IKeyValueStore store)
    {
        var record = new RecordBuffer();
        return store.TryRead(KeySpace.User, Key, record)
            ? BinaryPrimitives.ReadUInt64LittleEndian(record.Value) : 0;
    }
}
