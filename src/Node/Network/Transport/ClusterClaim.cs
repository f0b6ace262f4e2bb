using System.Buffers.Binary;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Network.Transport;

/// <summary>What a node knows about its cluster. The id in a greeting comes from the addresses of the initial nodes,
/// so it cannot distinguish two clusters that were bootstrapped there. The claim follows the verdict on a question.
/// <code>"SSPC" jsonBytes:2 json | crc:4</code></summary>
/// <param name="ClusterId">The id in the metadata; empty before the cluster is bootstrapped.</param>
/// <param name="BootstrappedMs">When that happened, in Unix milliseconds.</param>
/// <param name="IsComplete">Every initial node has joined.</param>
/// <param name="OlderNodes">The initial nodes that have answered for an older cluster.</param>
internal sealed record ClusterClaim(
    string ClusterId, long BootstrappedMs, bool IsComplete, IReadOnlyList<OlderNode> OlderNodes)
{
    public const int PrefixBytes = 6;
    private const int CrcBytes = 4;

    public static ClusterClaim None { get; } = new("", 0, IsComplete: false, []);

    [JsonIgnore]
    public bool Exists => ClusterId.Length > 0;

    private static ReadOnlySpan<byte> Magic => "SSPC"u8;

    public byte[] Encode()
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(this, ClaimJson.Default.ClusterClaim);
        byte[] bytes = [.. Magic, 0, 0, .. json, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(Magic.Length), checked((ushort)json.Length));
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(^CrcBytes), Crc32C.Compute(bytes.AsSpan(..^CrcBytes)));
        return bytes;
    }

    /// <summary>Checks the first bytes, and returns how many follow.</summary>
    public static int ReadPrefix(ReadOnlySpan<byte> prefix) => prefix.StartsWith(Magic)
        ? BinaryPrimitives.ReadUInt16LittleEndian(prefix[Magic.Length..]) + CrcBytes
        : throw new PeerProtocolException($"its cluster description begins with {Convert.ToHexString(prefix)}");

    /// <summary>Reads a whole claim, including its prefix.</summary>
    public static ClusterClaim Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < PrefixBytes + CrcBytes
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes[^CrcBytes..]) != Crc32C.Compute(bytes[..^CrcBytes]))
            throw new PeerProtocolException("the checksum of its cluster description does not match");
        try
        {
            return JsonSerializer.Deserialize(bytes[PrefixBytes..^CrcBytes], ClaimJson.Default.ClusterClaim) ?? None;
        }
        catch (JsonException invalid)
        {
            throw new PeerProtocolException($"its cluster description is invalid: {invalid.Message}");
        }
    }
}

/// <summary>A node that has answered for an older cluster at the address of an initial node.</summary>
/// <param name="Name">Its --id.</param>
/// <param name="Address">Where it has answered.</param>
/// <param name="DiskId">Identifies its data directory.</param>
/// <param name="IsAbandoned">An operator has decided to keep the newer cluster.</param>
internal sealed record OlderNode(string Name, string Address, string DiskId, bool IsAbandoned);

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ClusterClaim))]
internal sealed partial class ClaimJson : JsonSerializerContext;
