using ShardStore.Resp;
using static ShardStore.Engine.CollectionRows;

namespace ShardStore.Engine;

/// <summary>Copies a Bloom filter in chunks. The header has the cursor 1. The cursor of any other chunk is 1 plus the
/// offset of its end in the bytes of all layers.</summary>
internal static class BloomChunkCommands
{
    private const int ChunkBytes = 1_000_000;

    public static CommandSpec[] All => Features.BloomFilters.Gate(
        Read("bf.scandump", 3, Slow, Dump, "Get the next chunk of a Bloom filter"),
        Write("bf.loadchunk", 4, Grows, Load, "Restore a chunk of a Bloom filter"));

    private static void Dump(ReadContext context, ArgumentList arguments)
    {
        var (filter, reply) = (BloomCommands.OpenExisting(context, arguments[1]), context.Reply);
        var cursor = Token.Integer(arguments[2], error: "Second argument must be numeric");
        reply.WriteArrayHeader(2);
        if (cursor == 0)
        {
            var layers = Enumerable.Range(0, filter.LayerCount).Select(i => filter[i]).ToArray();
            reply.WriteInteger(1);
            context.WriteElement(BloomHeader.Of(filter).Encode(layers));
            return;
        }
        var offset = cursor - 1;
        var layer = Locate(filter, ref offset);
        var length = layer < 0 ? 0 : (int)Math.Min(ChunkBytes, filter[layer].Bytes - offset);
        context.CountElement(length);
        reply.WriteInteger(layer < 0 ? 0 : cursor + length);
        reply.WriteBulkHeader(length);
        for (var done = 0; done < length;)
        {
            var part = filter.Read(layer, offset + done);
            reply.WriteRaw(part[..Math.Min(part.Length, length - done)]);
            done += part.Length;
        }
        reply.WriteRaw("\r\n"u8);
    }

    private static void Load(ShardContext context, ArgumentList arguments)
    {
        const string badChunk = "ERR received bad data";
        var cursor = Token.Integer(arguments[2], error: "ERR Second argument must be numeric");
        var filter = BloomCommands.Open(context, arguments[1]);
        var chunk = arguments[3];
        if (filter.LayerCount == 0)
        {
            CommandException.ThrowIf(cursor != 1, BloomCommands.NotFound);
            CommandException.ThrowIf(!BloomHeader.TryLoad(chunk, filter), badChunk);
        }
        else
        {
            CommandException.ThrowIf(cursor <= 0 || cursor < chunk.Length, badChunk);
            var offset = cursor - 1 - chunk.Length;
            var layer = Locate(filter, ref offset);
            CommandException.ThrowIf(layer < 0, "ERR invalid offset - no link found");
            if (offset + chunk.Length > filter[layer].Bytes)
                throw new CommandException("ERR invalid chunk - Too big for current filter");
            filter.Write(layer, offset, chunk);
        }
        filter.Collection.Save(arguments[1], "bloom.load"u8);
        context.Reply.WriteOk();
    }

    /// <summary>Returns the layer that contains an offset, or -1, and makes the offset relative to it.</summary>
    private static int Locate(BloomFilter filter, ref long offset)
    {
        for (var layer = 0; offset >= 0 && layer < filter.LayerCount; offset -= filter[layer++].Bytes)
        {
            if (offset < filter[layer].Bytes)
                return layer;
        }
        return -1;
    }
}
