using System.Buffers.Binary;
using System.Text;
using ShardStore.Engine;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Network.Transport;

/// <summary>What both ends say first: who they are, to which cluster they belong, and which disk they remember it from.
/// <code>"SSPR" version:2 bodyBytes:2 | node:4 clusterBytes:2 cluster nameBytes:2 name diskBytes:2 disk flags:1
/// [process:8] | crc:4</code>
/// Every version keeps the first eight bytes, so that a newer peer can be refused by name.</summary>
internal sealed record PeerGreeting(int Node, string Name, string ClusterId, string DiskId)
{
    /// <summary>A node sends the version of its directory's level, so that releases which cannot read its formats
    /// refuse to talk to it. The oldest one belongs to <see cref="CommandLevel.Previous"/>.</summary>
    private const int OldestVersion = 5;
    private const int NewestVersion = 6;

    /// <summary>One member that says this is enough to stop a node, because the lost nodes may be a majority.</summary>
    public const string LostRefusal = "it was declared lost by ctl recover and removed from this cluster, so its data "
        + "must not be used; to rejoin, start it with an empty --dir and --join-existing";

    public const int PrefixBytes = 8;
    private const int BodyBytesMax = 1024;
    private const int CrcBytes = 4;
    private const byte QuestionFlag = 1;
    private const byte ProofFlag = 2;
    private const byte ProcessFlag = 4;

    /// <summary>Only wants the verdict: the connection ends with it.</summary>
    public bool IsQuestion { get; init; }

    /// <summary>If either side sets this, a <see cref="PeerProof"/> follows the greetings. It needs version 6.
    /// </summary>
    public bool RequiresProof { get; init; }

    /// <summary>Is drawn at each start, so that two copies of one disk differ. It needs version 6; 0 means unknown.
    /// </summary>
    public long Process { get; init; }

    /// <summary>The sender's finalized level. It only selects the version, so a decoded greeting has none.</summary>
    public int FinalizedLevel { get; init; }

    /// <summary>Is not part of the greeting, but follows the verdict if the other end only asks.</summary>
    public ClusterClaim? Claim { get; init; }

    /// <summary>Is not part of the greeting, but supplies the keys for the proof.</summary>
    public IPeerCredentials? Credentials { get; init; }

    private static ReadOnlySpan<byte> Magic => "SSPR"u8;

    /// <summary>Makes a node delete its data. Nodes compare the whole text, so it must not change.</summary>
    public static string DrainedRefusal(string name) => $"{name} was removed from this cluster after its drain; to "
        + "rejoin, start it with an empty --dir and --join-existing";

    public byte[] Encode()
    {
        byte[][] texts = [.. new[] { ClusterId, Name, DiskId }.Select(Encoding.UTF8.GetBytes)];
        var body = sizeof(int) + texts.Sum(text => sizeof(ushort) + text.Length) + 1
            + (Process == 0 ? 0 : sizeof(long));
        if (body > BodyBytesMax)
            throw new ArgumentException($"cluster id and node name have {body} bytes; the limit is {BodyBytesMax}");
        var bytes = new byte[PrefixBytes + body + CrcBytes];
        Magic.CopyTo(bytes);
        var version = RequiresProof || Features.Release16Check.IsEnabledAt(FinalizedLevel)
            ? NewestVersion : OldestVersion;
        BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(4), (ushort)version);
        BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(6), (ushort)body);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(PrefixBytes), Node);
        var rest = bytes.AsSpan(PrefixBytes + sizeof(int));
        foreach (var text in texts)
        {
            BinaryPrimitives.WriteUInt16LittleEndian(rest, (ushort)text.Length);
            text.CopyTo(rest[sizeof(ushort)..]);
            rest = rest[(sizeof(ushort) + text.Length)..];
        }
        rest[0] = (byte)((IsQuestion ? QuestionFlag : 0) | (RequiresProof ? ProofFlag : 0)
            | (Process == 0 ? 0 : ProcessFlag));
        if (Process != 0)
            BinaryPrimitives.WriteInt64LittleEndian(rest[1..], Process);
        var checkedBytes = bytes.Length - CrcBytes;
        BinaryPrimitives.WriteUInt32LittleEndian(
            bytes.AsSpan(checkedBytes), Crc32C.Compute(bytes.AsSpan(0, checkedBytes)));
        return bytes;
    }

    /// <summary>Checks the first eight bytes; returns how many follow.</summary>
    public static int ReadPrefix(ReadOnlySpan<byte> prefix)
    {
        if (prefix[0] == Sockets.TlsSession.HandshakeRecord)
            throw new PeerProtocolException("it uses TLS, but --tls-peers is not enabled on this node");
        if (!prefix[..4].SequenceEqual(Magic))
            throw new PeerProtocolException(
                $"it does not use the peer protocol (it began with {Convert.ToHexString(prefix[..4])})");
        var version = BinaryPrimitives.ReadUInt16LittleEndian(prefix[4..]);
        if (version < OldestVersion)
            throw new OutdatedPeerException();
        if (version > NewestVersion)
            throw new PeerProtocolException(
                $"it uses protocol version {version}, but this node uses version {OldestVersion} to {NewestVersion}");
        var body = BinaryPrimitives.ReadUInt16LittleEndian(prefix[6..]);
        if (body > BodyBytesMax)
            throw new PeerProtocolException($"its handshake has {body} bytes; the limit is {BodyBytesMax}");
        return body + CrcBytes;
    }

    /// <summary>Reads a whole greeting, prefix included.</summary>
    public static PeerGreeting Decode(ReadOnlySpan<byte> bytes)
    {
        var checkedBytes = bytes.Length - CrcBytes;
        if (BinaryPrimitives.ReadUInt32LittleEndian(bytes[checkedBytes..]) != Crc32C.Compute(bytes[..checkedBytes]))
            throw new PeerProtocolException("the checksum of its handshake does not match");
        var rest = bytes[PrefixBytes..checkedBytes];
        if (rest.Length < sizeof(int))
            throw new PeerProtocolException("its handshake is too short");
        var node = BinaryPrimitives.ReadInt32LittleEndian(rest);
        rest = rest[sizeof(int)..];
        var cluster = ReadText(ref rest);
        var name = ReadText(ref rest);
        var disk = ReadText(ref rest);
        var hasProcess = !rest.IsEmpty && (rest[0] & ProcessFlag) != 0;
        if (rest.Length != (hasProcess ? 1 + sizeof(long) : 1) || rest[0] > (QuestionFlag | ProofFlag | ProcessFlag))
            throw new PeerProtocolException("its handshake has an invalid ending");
        return new PeerGreeting(node, name, cluster, disk)
        {
            IsQuestion = (rest[0] & QuestionFlag) != 0,
            RequiresProof = (rest[0] & ProofFlag) != 0,
            Process = hasProcess ? BinaryPrimitives.ReadInt64LittleEndian(rest[1..]) : 0,
        };
    }

    /// <summary>Why a peer that greets like this must not be talked to, or null. <paramref name="expected"/>: whom
    /// we dialled, or whom we know under the number it gives; <paramref name="record"/>: what the cluster knows of it.
    /// </summary>
    public string? Refusal(PeerGreeting self, PeerAddress? expected, PeerRecord? record)
    {
        if (ClusterId != self.ClusterId)
            return $"it belongs to cluster \"{ClusterId}\", but this node belongs to \"{self.ClusterId}\"";
        if (Node < 1 || Node == self.Node)
            return $"it identifies as node {Node}, which {(Node < 1 ? "is not a valid number" : "is this node")}";
        if (expected is not null && expected.Node != Node)
            return $"it identifies as {Name} (node {Node}), but node {expected.Node} was expected";
        if (expected is { Name.Length: > 0 } && expected.Name != Name)
            return $"it identifies as \"{Name}\", but node {Node} is \"{expected.Name}\"";
        if (record is { IsLost: true })
            return LostRefusal;
        // Another cluster with the same initial nodes has the same id and numbers, but not the same disks.
        if (DiskId.Length > 0 && record?.DrainedDiskId == DiskId)
            return DrainedRefusal(Name);
        if (record is { IsRemoved: true })
            return $"{Name} was removed from this cluster; to rejoin, start it with an empty --dir and "
                + "--join-existing";
        return LostDataRefusal(record);
    }

    /// <summary>Null unless the cluster has registered this node with another disk.</summary>
    public string? LostDataRefusal(PeerRecord? record) => record is { DiskId.Length: > 0 } && record.DiskId != DiskId
        ? $"{Name} has lost its data (disk {DiskId}, expected {record.DiskId}) and with it "
            + "its Raft votes; start it with its original --dir or, if that is gone, add another "
            + $"node (--join-existing), then run ctl drain {Name} and ctl remove {Name}"
        : null;

    private static string ReadText(ref ReadOnlySpan<byte> rest)
    {
        if (rest.Length < sizeof(ushort))
            throw new PeerProtocolException("its handshake is too short");
        var length = BinaryPrimitives.ReadUInt16LittleEndian(rest);
        rest = rest[sizeof(ushort)..];
        if (length > rest.Length)
            throw new PeerProtocolException("its handshake is too short");
        var text = Encoding.UTF8.GetString(rest[..length]);
        rest = rest[length..];
        return text;
    }
}
