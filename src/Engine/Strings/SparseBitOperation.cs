using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>BITOP on paged strings. Every operation but NOT turns zeros into zeros, so it visits, holds and stores only
/// the blocks in which a source has bits.</summary>
/// <param name="context">That of the command.</param>
/// <param name="operation">As for <see cref="BitCommands.Combine(byte, ReadOnlySpan{byte}, Span{byte}, bool)"/>.
/// </param>
/// <param name="selection">Replaces the operation, unless it is null.</param>
internal sealed class SparseBitOperation(ShardContext context, byte operation, BitSelection? selection)
{
    private const int BlockBytes = PagedString.SmallBlockBytes;

    private Dictionary<int, byte[]> _result = [];

    /// <summary>For AND, the next result. For ONE, the union of all sources. Otherwise, that of the later ones.
    /// </summary>
    private Dictionary<int, byte[]> _other = [];

    private bool IsIntersection => selection is null && operation == 'a';

    public void Store(ReadOnlySpan<byte> destination, ArgumentList sources, int length)
    {
        for (var i = 0; i < sources.Count; i++)
        {
            Read(StringValue.Open(context, sources[i]), isFirst: i == 0);
            if (IsIntersection && i > 0)
                (_result, _other) = (_other, []);
        }
        if (selection is { IsOne: false })
        {
            foreach (var number in _result.Keys.Union(_other.Keys).ToArray())
                selection.Select(BlockOf(_result, number), _other.GetValueOrDefault(number));
        }
        var paged = PagedString.Convert(context.Create(destination, KeyType.PagedString), [], BlockBytes);
        paged.Length = length;
        foreach (var (number, block) in _result.OrderBy(static pair => pair.Key))
            paged.Write(number * BlockBytes, block.AsSpan(0, Math.Min(BlockBytes, length - (number * BlockBytes))));
        paged.Collection.Save(destination, []);
    }

    private void Read(StringValue source, bool isFirst)
    {
        source.Expect(source.Length);
        for (var at = 0; at < source.Length;)
        {
            var run = source.RunAt(at, source.Length);
            for (var done = 0; done < run.Bytes.Length;)
            {
                var (number, offset) = Math.DivRem(at + done, BlockBytes);
                var part = run.Bytes.Slice(done, Math.Min(BlockBytes - offset, run.Bytes.Length - done));
                if (part.ContainsAnyExcept((byte)0))
                    Add(number, offset..(offset + part.Length), part, isFirst);
                done += part.Length;
            }
            at += run.Length;
        }
    }

    private void Add(int number, Range range, ReadOnlySpan<byte> part, bool isFirst)
    {
        if (selection is { IsOne: true })
        {
            BitSelection.AddOnce(part, BlockOf(_result, number).AsSpan(range), BlockOf(_other, number).AsSpan(range));
        }
        else if (isFirst || !IsIntersection)
        {
            var target = BlockOf(isFirst || selection is null ? _result : _other, number).AsSpan(range);
            BitCommands.Combine(selection is null ? operation : (byte)'o', part, target, isFirst);
        }
        else if (_result.TryGetValue(number, out var earlier))
        {
            var target = BlockOf(_other, number).AsSpan(range);
            earlier.AsSpan(range).CopyTo(target);
            BitCommands.Combine(operation, part, target, isFirst: false);
        }
    }

    private byte[] BlockOf(Dictionary<int, byte[]> blocks, int number)
    {
        if (blocks.TryGetValue(number, out var block))
            return block;
        context.CheckMemory((long)BlockBytes * (1 + blocks.Count));
        return blocks[number] = new byte[BlockBytes];
    }
}
