using System.Buffers.Binary;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>
/// What rides on a consensus frame: one node's utilization, and then the demand of at most <see cref="DemandsMax"/>
/// shards that it leads.
/// A frame may hold several blocks, one behind the other, when the meta leader relays those of other nodes.
/// Little-endian. Everything read is checked: a block comes from the network.
/// </summary>
public sealed record UtilizationBlock(NodeUtilization Node, uint AgeMs, ShardDemand[] Demands)
{
    public const byte Version = 7;

    /// <summary>The newest version that 1.5.0 reads. It lacks the unserved share and the share of the indexes, which
    /// follow the health report.</summary>
    private const byte VersionBeforeUnserved = 6;

    /// <summary>Of the byte that counts the demands.</summary>
    private const byte DiskLowFlag = 0x80;
    private const byte DamagedFlag = 0x40;

    /// <summary>Of the first byte of the node's details.</summary>
    private const byte StartingFlag = 0x01;
    private const byte EvictsFlag = 0x02;

    /// <summary>The other six bits of that byte count the event loops.</summary>
    private const int LoopsShift = 2;

    private const int NodeDetailBytes = 1 + (10 * sizeof(float));
    private const int AppendedBytes = (2 * sizeof(float)) + (2 * sizeof(uint));
    private const int HealthBytes = 1 + sizeof(uint) + sizeof(ulong) + (3 * sizeof(ushort)) + sizeof(float);

    public const int NodePartBytes = 68 + NodeDetailBytes + HealthBytes;
    public const int DemandBytes = 42;

    /// <summary>Keeps a block small; more led shards take turns (see <see
    /// cref="DemandDeltas"/>).</summary>
    public const int DemandsMax = 63;

    public const int BlockBytesMax = NodePartBytes + AppendedBytes + (DemandsMax * DemandBytes);

    /// <summary>Memory and size are sent in KiB: 32 bits hold 4 TiB.</summary>
    private const int KiB = 1024;

    public int EncodedBytes => BytesOf(EncodedVersion, Demands.Length);

    private byte EncodedVersion => Node.UnservedShare is null ? VersionBeforeUnserved : Version;

    /// <summary>Writes the block to the start of <paramref name="into"/> and returns its length.</summary>
    public int Encode(Span<byte> into)
    {
        if (Demands.Length > DemandsMax)
            throw new ArgumentException($"{Demands.Length} demands in one block; at most {DemandsMax} are allowed");
        var writer = new FieldWriter(into);
        writer.Byte(EncodedVersion);
        writer.Byte((byte)(Demands.Length | (Node.IsDiskLow ? DiskLowFlag : 0) | (Node.IsDamaged ? DamagedFlag : 0)));
        writer.UInt16((ushort)Node.Node);
        writer.UInt32(Node.Sequence);
        writer.UInt32(AgeMs);
        writer.Single(Node.CpuShare);
        writer.Single(Node.CpuAttributedShare);
        writer.UInt32(ToKiB(Node.MemoryBytes));
        writer.Half(Node.MemoryShare);
        writer.Half(Node.DiskShare);
        writer.Single(Node.DiskReadBytesPerSecond);
        writer.Single(Node.DiskWriteBytesPerSecond);
        writer.Single(Node.NetworkInBytesPerSecond);
        writer.Single(Node.NetworkOutBytesPerSecond);
        writer.UInt32(Node.FsyncMicrosP99);
        writer.UInt32(Node.RequestMicrosP99);
        writer.Single(Node.ReadsPerSecond);
        writer.Single(Node.WritesPerSecond);
        writer.Single(Node.StoredBytes);
        writer.Single(Node.ErrorsPerSecond);
        EncodeDetails(ref writer, Node);
        EncodeHealth(ref writer, Node.Health.GetValueOrDefault());
        writer.Single(Node.DiskBytes);
        if (EncodedVersion > VersionBeforeUnserved)
        {
            writer.Single(Node.UnservedShare.GetValueOrDefault());
            writer.Single(Node.Storage.IndexShare);
            writer.UInt32(Node.Certificate.AtUnixS);
            writer.UInt32(Node.Certificate.DueUnixS);
        }
        foreach (var demand in Demands)
            EncodeDemand(ref writer, demand);
        return writer.Written;
    }

    /// <summary>Reads one block from the start of <paramref name="bytes"/>. False with a reason when it is damaged or
    /// of another version; then nothing of it may be used.</summary>
    public static bool TryDecode(
        ReadOnlySpan<byte> bytes, out UtilizationBlock? block, out int consumed, out string? error)
    {
        block = null;
        consumed = 0;
        error = CheckLengths(bytes);
        if (error is not null)
            return false;
        var reader = new FieldReader(bytes[1..]);
        var flags = reader.Byte();
        var demands = new ShardDemand[DemandsIn(bytes)];
        var number = reader.UInt16();
        var sequence = reader.UInt32();
        var ageMs = reader.UInt32();
        var node = DecodeNode(ref reader, number, sequence) with
        {
            IsDiskLow = (flags & DiskLowFlag) != 0,
            IsDamaged = (flags & DamagedFlag) != 0,
        };
        node = DecodeDetails(ref reader, node) with { Health = DecodeHealth(ref reader), DiskBytes = reader.Single() };
        if (bytes[0] > VersionBeforeUnserved)
        {
            var (unserved, index) = (reader.Single(), reader.Single());
            node = node with { UnservedShare = unserved, Storage = node.Storage with { IndexShare = index } };
            node = node with { Certificate = new(reader.UInt32(), reader.UInt32()) };
        }
        for (var i = 0; i < demands.Length; i++)
            demands[i] = DecodeDemand(ref reader);
        if (reader.HasBadNumber)
        {
            error = $"utilization block of node {number}: a rate is negative or not a number";
            return false;
        }
        block = new UtilizationBlock(node, ageMs, demands);
        consumed = block.EncodedBytes;
        return true;
    }

    private static string? CheckLengths(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < NodePartBytes)
            return $"utilization block of {bytes.Length} bytes; at least {NodePartBytes} are needed";
        if (bytes[0] is not (VersionBeforeUnserved or Version))
            return $"utilization block version {bytes[0]}; this node reads {VersionBeforeUnserved} and {Version}";
        var needed = BytesOf(bytes[0], DemandsIn(bytes));
        return bytes.Length < needed ? $"utilization block of {bytes.Length} bytes; its header says {needed}" : null;
    }

    private static int BytesOf(byte version, int demands) =>
        NodePartBytes + (version > VersionBeforeUnserved ? AppendedBytes : 0) + (demands * DemandBytes);

    private static int DemandsIn(ReadOnlySpan<byte> bytes) => bytes[1] & ~(DiskLowFlag | DamagedFlag);

    private static NodeUtilization DecodeNode(ref FieldReader reader, int number, uint sequence) =>
        new(number, sequence)
        {
            CpuShare = reader.Single(),
            CpuAttributedShare = reader.Single(),
            MemoryBytes = reader.UInt32() * (long)KiB,
            MemoryShare = reader.Half(),
            DiskShare = reader.Half(),
            DiskReadBytesPerSecond = reader.Single(),
            DiskWriteBytesPerSecond = reader.Single(),
            NetworkInBytesPerSecond = reader.Single(),
            NetworkOutBytesPerSecond = reader.Single(),
            FsyncMicrosP99 = reader.UInt32(),
            RequestMicrosP99 = reader.UInt32(),
            ReadsPerSecond = reader.Single(),
            WritesPerSecond = reader.Single(),
            StoredBytes = reader.Single(),
            ErrorsPerSecond = reader.Single(),
        };

    private static void EncodeDetails(ref FieldWriter writer, in NodeUtilization node)
    {
        var entry = node.Entry.GetValueOrDefault();
        var loops = Math.Min(node.Loops, byte.MaxValue >> LoopsShift) << LoopsShift;
        writer.Byte((byte)(loops | (node.IsStarting ? StartingFlag : 0) | (node.Storage.Evicts ? EvictsFlag : 0)));
        writer.Single(entry.Requests);
        writer.Single(entry.Forwarded);
        writer.Single(entry.FollowerReads);
        writer.Single(entry.Transactions);
        writer.Single(node.LogEntriesPerSecond);
        writer.Single(node.Storage.MaxMemoryBytes);
        writer.Single(node.Storage.DiskReadsMax);
        writer.Single(node.Storage.CountedBytes);
        writer.Single(node.Storage.DiskReadsPerSecond);
        writer.UInt32(node.Storage.SyncMicrosMean);
    }

    private static NodeUtilization DecodeDetails(ref FieldReader reader, in NodeUtilization node)
    {
        var flags = reader.Byte();
        return node with
        {
            IsStarting = (flags & StartingFlag) != 0,
            Loops = flags >> LoopsShift,
            Entry = new EntryWork(reader.Single(), reader.Single(), reader.Single(), reader.Single()),
            LogEntriesPerSecond = reader.Single(),
            Storage = new StorageUse(reader.Single(), (flags & EvictsFlag) != 0, reader.Single())
            {
                CountedBytes = reader.Single(),
                DiskReadsPerSecond = reader.Single(),
                SyncMicrosMean = reader.UInt32(),
            },
        };
    }

    private static void EncodeHealth(ref FieldWriter writer, in HealthReport health)
    {
        writer.Byte((byte)health.Stall);
        writer.UInt32(health.StalledMs);
        writer.UInt64(health.ControllerPosition);
        writer.UInt16((ushort)health.RelayedCount);
        writer.UInt16((ushort)health.RelayedPeer);
        writer.UInt16((ushort)Math.Min(health.UnopenedCount, ushort.MaxValue));
    }

    private static HealthReport DecodeHealth(ref FieldReader reader) => new((StallCause)reader.Byte(), reader.UInt32())
    {
        ControllerPosition = reader.UInt64(),
        RelayedCount = reader.UInt16(),
        RelayedPeer = reader.UInt16(),
        UnopenedCount = reader.UInt16(),
    };

    private static void EncodeDemand(ref FieldWriter writer, in ShardDemand demand)
    {
        writer.UInt32((uint)demand.ShardId);
        writer.Single(demand.ReadsPerSecond);
        writer.Single(demand.WritesPerSecond);
        writer.Single(demand.BytesInPerSecond);
        writer.Single(demand.BytesOutPerSecond);
        writer.Single(demand.CpuMicrosPerSecond);
        writer.UInt32(demand.RequestMicrosP99);
        writer.UInt32(ToKiB(demand.SizeBytes));
        writer.Half(demand.FollowerReadShare);
        writer.Single(demand.DiskReadsPerSecond);
        writer.Single(demand.EvictedBytesPerSecond);
    }

    private static ShardDemand DecodeDemand(ref FieldReader reader) =>
        new(reader.Int32(), reader.Single(), reader.Single())
        {
            BytesInPerSecond = reader.Single(),
            BytesOutPerSecond = reader.Single(),
            CpuMicrosPerSecond = reader.Single(),
            RequestMicrosP99 = reader.UInt32(),
            SizeBytes = reader.UInt32() * (long)KiB,
            FollowerReadShare = Math.Min(1, reader.Half()),
            DiskReadsPerSecond = reader.Single(),
            EvictedBytesPerSecond = reader.Single(),
        };

    private static uint ToKiB(long bytes) => (uint)Math.Clamp((bytes + KiB - 1) / KiB, 0, uint.MaxValue);

    private ref struct FieldWriter(Span<byte> into)
    {
        private readonly Span<byte> _into = into;

        public int Written { get; private set; }

        public void Byte(byte value) => Take(1)[0] = value;
        public void UInt16(ushort value) => BinaryPrimitives.WriteUInt16LittleEndian(Take(2), value);
        public void UInt32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(Take(4), value);
        public void UInt64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Take(8), value);

        public void Half(float value) => BinaryPrimitives.WriteHalfLittleEndian(Take(2), (Half)value);
        public void Single(float value) => BinaryPrimitives.WriteSingleLittleEndian(Take(4), value);

        private Span<byte> Take(int length)
        {
            var place = _into.Slice(Written, length);
            Written += length;
            return place;
        }
    }

    /// <summary>Lengths are checked before; this one only remembers whether a number made no sense.</summary>
    private ref struct FieldReader(ReadOnlySpan<byte> bytes)
    {
        private ReadOnlySpan<byte> _rest = bytes;

        public bool HasBadNumber { get; private set; }

        public byte Byte() => Take(1)[0];
        public ushort UInt16() => BinaryPrimitives.ReadUInt16LittleEndian(Take(2));
        public uint UInt32() => BinaryPrimitives.ReadUInt32LittleEndian(Take(4));

        public ulong UInt64() => BinaryPrimitives.ReadUInt64LittleEndian(Take(8));

        public int Int32()
        {
            var value = BinaryPrimitives.ReadInt32LittleEndian(Take(4));
            HasBadNumber |= value < 0;
            return value;
        }

        public float Half() => Checked((float)BinaryPrimitives.ReadHalfLittleEndian(Take(2)));

        public float Single() => Checked(BinaryPrimitives.ReadSingleLittleEndian(Take(4)));

        private float Checked(float value)
        {
            HasBadNumber |= !float.IsFinite(value) || value < 0;
            return value;
        }

        private ReadOnlySpan<byte> Take(int length)
        {
            var field = _rest[..length];
            _rest = _rest[length..];
            return field;
        }
    }
}

/// <summary>What clients ask of one shard and what that costs its leader, as rates per second over one
/// sample.</summary>
public readonly record struct ShardDemand(int ShardId, float ReadsPerSecond, float WritesPerSecond)
{
    public float BytesInPerSecond { get; init; }
    public float BytesOutPerSecond { get; init; }

    /// <summary>CPU attributed to the shard. Unit: microseconds per second (1,000,000 = one core).</summary>
    public float CpuMicrosPerSecond { get; init; }

    /// <inheritdoc cref="Balancer.ShardDemand.FollowerReadShare"/>
    public float FollowerReadShare { get; init; }

    /// <summary>The keys that had to be read from disk.</summary>
    public float DiskReadsPerSecond { get; init; }

    public float EvictedBytesPerSecond { get; init; }
    public uint RequestMicrosP99 { get; init; }
    public long SizeBytes { get; init; }
}
