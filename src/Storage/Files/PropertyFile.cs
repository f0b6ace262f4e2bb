using System.Buffers.Binary;
using System.Text;
using ShardStore.Storage.Encryption;

namespace ShardStore.Storage.Files;

/// <summary>A small file of names and values that only its owner can read.
/// <code>count:4 (name value)* | crc:4</code>
/// Each text is UTF-8, after its length in groups of 7 bits.</summary>
public static class PropertyFile
{
    private const int CrcBytes = sizeof(uint);

    /// <summary>Returns null if the file is missing or corrupt.</summary>
    public static Dictionary<string, string>? TryRead(string path, EncryptionKey? key = null)
    {
        byte[] bytes = File.Exists(path) ? WholeFiles.TryDecode(path, File.ReadAllBytes(path), key) ?? [] : [];
        if (bytes.Length < sizeof(int) + CrcBytes || Crc32C.Compute(bytes.AsSpan(..^CrcBytes))
            != BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(^CrcBytes)))
            return null;
        using BinaryReader reader = new(new MemoryStream(bytes), Encoding.UTF8);
        Dictionary<string, string> values = new(StringComparer.Ordinal);
        for (int left = reader.ReadInt32(); left > 0; left--)
            values[reader.ReadString()] = reader.ReadString();
        return values;
    }

    public static void Write(string path, IReadOnlyDictionary<string, string> values, EncryptionKey? key = null)
    {
        using MemoryStream bytes = new();
        using BinaryWriter writer = new(bytes, Encoding.UTF8);
        writer.Write(values.Count);
        foreach ((string name, string value) in values)
        {
            writer.Write(name);
            writer.Write(value);
        }
        writer.Write(Crc32C.Compute(bytes.ToArray()));
        DurableFile.Publish(path, WholeFiles.Encode(path, bytes.ToArray(), key), replaces: true);
    }
}
