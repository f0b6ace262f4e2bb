using System.Buffers.Binary;

namespace ShardStore.Fuzz.Targets;

/// <summary>Payloads of RESTORE. A value that is accepted must also work with the commands of its type.</summary>
internal sealed class RestoreTarget : IFuzzTarget
{
    /// <summary>From Redis 7.0 and Valkey 9: two streams with a group, a hash, three sets, a compressed list, a sorted
    /// set and a HyperLogLog.</summary>
    private static readonly string[] s_dumps =
    [
        "EwEQAAAAAAAAAAEAAAAAAAAAAD8/AAAAGAACAQEBAQGBZgIAAQIBAAEAAQEBBAEDAQEBAAGBdgIEAQABwSsCAAECAYFnAvF47AOB"
            + "aAKBeAIIAf8CQSwAAQACAAMBAWcCAAICAAAAAAAAAAEAAAAAAAAAAFZBz7WiAQAAAQAAAAAAAAACAAAAAAAAAABWQc+1ogEAAAEB"
            + "AWNWQc+1ogEAAAIAAAAAAAAAAQAAAAAAAAAAAAAAAAAAAAIAAAAAAAAAAAoAuS3/gjvC73k=",
        "FQEQAAAAAAAAAAEAAAAAAAAAAD8/AAAAGAACAQEBAQGBZgIAAQIBAAEAAQEBBAEDAQEBAAGBdgIEAQABwSsCAAECAYFnAvF47AOB"
            + "aAKBeAIIAf8CQSwAAQACAAMBAWcCAAICAAAAAAAAAAEAAAAAAAAAAOxBz7WiAQAAAQAAAAAAAAACAAAAAAAAAADsQc+1ogEAAAEB"
            + "AWPsQc+1ogEAAOxBz7WiAQAAAgAAAAAAAAABAAAAAAAAAAAAAAAAAAAAAgAAAAAAAAAAUACJyxSDXjwvww==",
        "EBQUAAAABACBZgKBdgIBAfJwEQEE/woAEaxy9K94Yvw=",
        "CxAEAAAAAgAAAAEAAABwEQEACgAnNUNu/WZWxA==",
        "FAwMAAAAAgCBYQIBAf9QAEa1lNE01jY1",
        "AgIBYQFiCgD+ZCEl6wM9DQ==",
        "EgECwxUvDS8AAAADAIFhAtRIAqBh4BYAASH/CgBWOt0BMWkU9g==",
        "ERcXAAAABACBYQKDMS41BIFiAoNpbmYE/woAy/o4JRDW1jI=",
        "AB5IWUxMAQAAAAAAAAAAAACAXHuARHaAULGES/uAQlpQAIQSn3YmJK+w",
    ];

    private static readonly Dictionary<string, string[]> s_uses = new()
    {
        ["stream"] = ["xinfo stream k full", "xautoclaim k g d 0 -", "xadd k * f v", "xgroup delconsumer k g d"],
        ["hash"] = ["hgetall k", "hdel k f"],
        ["set"] = ["spop k 9"],
        ["list"] = ["rpop k 9"],
        ["zset"] = ["zpopmin k 9"],
        ["string"] = ["pfadd k e", "pfcount k"],
        ["ReJSON-RL"] = ["json.del k $..*"],
        ["MBbloom--"] = ["bf.madd k a b c d e f", "bf.info k maxscaledcapacity", "bf.scandump k 1"],
        ["none"] = [],
    };

    /// <summary>One class of key metadata that may be ignored, with a number and a string.</summary>
    public static byte[] Metadata => [243, 1, 1, 2, 3, 4, 2, 5, 5, 1, (byte)'x', 0];

    /// <summary>The module value {"a":[-2,1.5,null,"é",[0.5,1.0]],"b":[1,2]} as Redis 8.8 encodes it.</summary>
    public static byte[] BinaryJson => Convert.FromHexString(
        "8145E25238DF912C04051A" + "A261618521F93E00F662C3A9D854440038003C6162D840420102" + "00");

    public string Name => "restore";

    /// <summary>Our own dumps of the same values use the plain encodings.</summary>
    public IReadOnlyList<byte[]> Corpus { get; } =
    [
        .. s_dumps.Select(Convert.FromBase64String).SelectMany(dump => new[] { dump, DumpAfter("restore k 0", dump) }),
        DumpAfter("json.set k $ [1,{\"a\":2.5}]"), DumpAfter("bf.insert k capacity 1 items a b"),
        Sealed([.. Metadata, 7, .. BinaryJson, 14, 0, .. new byte[sizeof(ulong)]]),
    ];

    public void Seal(byte[] input) => Sealed(input);

    public bool Read(byte[] input)
    {
        var shard = new FuzzedShard();
        if (shard.Run("restore k 0", input) is { IsError: true })
            return false;
        foreach (var line in s_uses[shard.Run("type k")!.Value.Text])
            shard.Run(line);
        return true;
    }

    public bool IsRefusal(Exception error) => false;

    private static byte[] Sealed(byte[] input)
    {
        if (input.Length < sizeof(ulong))
            return input;
        ulong crc = 0;
        foreach (var part in input.AsSpan(..^sizeof(ulong)))
        {
            crc ^= part;
            for (var bit = 0; bit < 8; bit++)
                crc = (crc >> 1) ^ ((crc & 1) * 0x95AC9329AC4BC9B5);
        }
        BinaryPrimitives.WriteUInt64LittleEndian(input.AsSpan(^sizeof(ulong)), crc);
        return input;
    }

    private static byte[] DumpAfter(string line, byte[]? dump = null)
    {
        var shard = new FuzzedShard();
        shard.Run(line, dump);
        return shard.Run("dump k") is { IsNull: false } again
            ? again.Bytes.ToArray() : throw new InvalidOperationException("a valid payload was rejected");
    }
}
