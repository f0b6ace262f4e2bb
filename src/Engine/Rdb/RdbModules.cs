using System.Runtime.InteropServices;
using ShardStore.Resp;
using static ShardStore.Engine.RdbReader;

namespace ShardStore.Engine;

/// <summary>The RDB form of the types that are modules in Redis. A value is the ID of its type, followed by tagged
/// numbers and strings and an end tag. RedisJSON and valkey-json both store a document as one string, which is
/// its text, or since Redis 8.8 its <see cref="CborJson">binary form</see>.</summary>
public static class RdbModules
{
    private const string Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    private const int EncodingBits = 10;
    private const byte EndTag = 0;
    private const byte UnsignedTag = 2;
    private const byte DoubleTag = 4;
    private const byte StringTag = 5;

    private static readonly ulong s_json = IdOf(KeyType.Json, encoding: 3);
    private static readonly ulong s_binaryJson = IdOf(KeyType.Json, encoding: 4);
    private static readonly ulong s_bloom = IdOf(KeyType.BloomFilter, encoding: 4);

    /// <summary>An ID consists of nine characters of six bits each, and the version of the encoding.</summary>
    public static string NameOf(ulong id) =>
        string.Concat(Enumerable.Range(1, 9).Select(place => Alphabet[(int)(id >> (64 - (6 * place))) & 63]));

    public static int EncodingOf(ulong id) => (int)(id & ((1 << EncodingBits) - 1));

    /// <summary>Returns null for other modules, and for the encodings that the level does not have.</summary>
    public static KeyType? TypeOf(ReadOnlySpan<byte> value, int level = CommandLevel.Current) =>
        new RdbReader(value).ReadLength() is var id && id == s_bloom ? KeyType.BloomFilter
        : id == s_json || (id == s_binaryJson && Features.NewerDumps.IsEnabledAt(level)) ? KeyType.Json : null;

    /// <summary>Converts a binary document to the encoding that earlier releases can also restore. Returns null for
    /// any other value.</summary>
    public static byte[]? ToTextEncoding(ReadOnlySpan<byte> value, int stringBytesMax)
    {
        var reader = new RdbReader(value, stringBytesMax);
        if (reader.ReadLength() != s_binaryJson)
            return null;
        var converted = new RdbWriter();
        converted.WriteLength(s_json);
        converted.WriteByte(StringTag);
        converted.WriteString(CborJson.ToText(Expect(ref reader, StringTag).ReadString(), budget: null));
        converted.WriteByte(EndTag);
        return converted.Written.ToArray();
    }

    /// <summary>Skips the tagged numbers and strings of any module, and their end tag.</summary>
    public static void SkipValues(ref RdbReader reader)
    {
        while (reader.ReadLength() is not EndTag and var tag)
        {
            Require(tag <= StringTag);
            if (tag <= UnsignedTag)
                reader.ReadLength();
            else
                _ = tag == StringTag ? reader.ReadString() : reader.ReadRaw(tag == DoubleTag ? 8UL : 4);
        }
    }

    /// <summary>Returns a document as ShardStore would store it, or throws a <see cref="CommandException"/>.</summary>
    public static ReadOnlySpan<byte> Normalize(ReadOnlySpan<byte> json) =>
        JsonParser.Parse(json, new TextBuffer(), out _).Span;

    /// <summary>Takes the header from <see cref="RdbVisitor.OnFilter"/>, and returns what a filter keeps of it.
    /// </summary>
    public static (long Count, int Expansion) DescribeFilter(ReadOnlySpan<byte> header, out ReadOnlySpan<byte> layers)
    {
        var start = MemoryMarshal.Read<BloomHeader>(header);
        layers = header[^(start.LayerCount * BloomLayer.EncodedBytes)..];
        return (start.Count, start.EffectiveExpansion);
    }

    public static void Read(ref RdbReader reader, RdbVisitor visitor)
    {
        var id = reader.ReadLength();
        Require(id == s_json || id == s_binaryJson || id == s_bloom);
        if (id == s_json)
            visitor.OnJson(Expect(ref reader, StringTag).ReadString());
        else if (id == s_binaryJson)
            visitor.OnJson(CborJson.ToText(Expect(ref reader, StringTag).ReadString(), reader.Budget));
        else
            ReadFilter(ref reader, visitor);
        Expect(ref reader, EndTag);
    }

    internal static void Write(ReadContext context, Collection collection, RdbWriter payload)
    {
        payload.WriteByte((byte)RdbType.Module);
        payload.WriteLength(collection.Type == KeyType.Json ? s_json : s_bloom);
        if (collection.Type == KeyType.Json)
            WriteDocument(context, collection, payload);
        else
            WriteFilter(context, new BloomFilter(collection), payload);
        payload.WriteByte(EndTag);
    }

    private static ulong IdOf(KeyType type, uint encoding) =>
        (type.Name.Aggregate(0UL, (id, letter) => (id << 6) | (uint)Alphabet.IndexOf(letter)) << EncodingBits)
        | encoding;

    private static ref RdbReader Expect(ref RdbReader reader, byte tag)
    {
        Require(reader.ReadLength() == tag);
        return ref reader;
    }

    private static long ReadNumber(ref RdbReader reader, long max = long.MaxValue)
    {
        var number = Expect(ref reader, UnsignedTag).ReadLength();
        Require(number <= (ulong)max);
        return (long)number;
    }

    private static double ReadDouble(ref RdbReader reader) =>
        BitConverter.Int64BitsToDouble(Expect(ref reader, DoubleTag).ReadInteger(sizeof(double)));

    /// <summary>The layers are read twice, because a visitor gets all their descriptions before their bits.</summary>
    private static void ReadFilter(ref RdbReader reader, RdbVisitor visitor)
    {
        var header = new BloomHeader(ReadNumber(ref reader), (int)ReadNumber(ref reader, BloomFilter.LayersMax),
            (int)ReadNumber(ref reader, int.MaxValue), (int)ReadNumber(ref reader, int.MaxValue));
        var layers = new BloomLayer[header.LayerCount];
        var ahead = reader;
        foreach (ref var layer in layers.AsSpan())
            ReadLayer(ref ahead, out layer);
        Require(header.Describes(layers));
        visitor.OnFilter(header.Encode(layers));
        for (var i = 0; i < layers.Length; i++)
            visitor.OnFilterBits(i, ReadLayer(ref reader, out _));
    }

    private static ReadOnlySpan<byte> ReadLayer(scoped ref RdbReader reader, out BloomLayer layer)
    {
        layer = new BloomLayer
        {
            Capacity = ReadNumber(ref reader),
            ErrorRate = ReadDouble(ref reader),
            Hashes = (int)ReadNumber(ref reader, int.MaxValue),
            BitsPerItem = ReadDouble(ref reader),
            Bits = ReadNumber(ref reader),
            BitsExponent = (byte)ReadNumber(ref reader, byte.MaxValue),
        };
        Expect(ref reader, StringTag);
        var bits = reader.ReadString();
        (layer.Bytes, layer.Count) = (bits.Length, ReadNumber(ref reader));
        return bits;
    }

    private static void WriteDocument(ReadContext context, Collection collection, RdbWriter payload)
    {
        using var call = JsonCall.Begin(context);
        call.Open(collection);
        context.Hold(call.Tree.Store.TextBytes);
        var text = new RespWriter((int)call.Tree.Store.TextBytes);
        new JsonPrinter(call, text).Write(call.Cursor.Value);
        payload.WriteByte(StringTag);
        payload.WriteString(text.Written);
    }

    private static void WriteFilter(ReadContext context, BloomFilter filter, RdbWriter payload)
    {
        context.Hold(filter.Sum(static layer => layer.Bytes));
        var header = BloomHeader.Of(filter);
        WriteNumbers(payload, header.Count, header.LayerCount, header.Options, header.Expansion);
        for (var i = 0; i < filter.LayerCount; i++)
        {
            var layer = filter[i];
            WriteNumbers(payload, layer.Capacity);
            WriteDouble(payload, layer.ErrorRate);
            WriteNumbers(payload, layer.Hashes);
            WriteDouble(payload, layer.BitsPerItem);
            WriteNumbers(payload, layer.Bits, layer.BitsExponent);
            payload.WriteByte(StringTag);
            payload.WriteLength((ulong)layer.Bytes);
            for (var start = payload.Written.Length; payload.Written.Length - start < layer.Bytes;)
                payload.WriteRaw(filter.Read(i, payload.Written.Length - start));
            WriteNumbers(payload, layer.Count);
        }
    }

    private static void WriteNumbers(RdbWriter payload, params ReadOnlySpan<long> numbers)
    {
        foreach (var number in numbers)
        {
            payload.WriteByte(UnsignedTag);
            payload.WriteLength((ulong)number);
        }
    }

    private static void WriteDouble(RdbWriter payload, double number)
    {
        payload.WriteByte(DoubleTag);
        payload.WriteInt64(BitConverter.DoubleToInt64Bits(number));
    }
}
