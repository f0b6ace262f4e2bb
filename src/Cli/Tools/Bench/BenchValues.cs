using System.Buffers.Text;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>The value that belongs to a key: its number, and then a window into a sequence of random letters.</summary>
internal sealed class BenchValues
{
    private readonly byte[] _letters;
    private readonly int _length;
    private readonly int _shifts;
    private readonly int _stride;

    public BenchValues(BenchOptions options)
    {
        _length = options.ValueBytes;
        (_shifts, _stride) = options.HasDistinctValues ? (1 << 20, _length | 1) : (1024, 1);
        _letters = new byte[_length + _shifts];
        var random = new Random(options.Seed);
        for (var i = 0; i < _letters.Length; i++)
            _letters[i] = (byte)('a' + random.Next(26));
    }

    public void Fill(long key, Span<byte> value)
    {
        _letters.AsSpan((int)(key * _stride % _shifts), _length).CopyTo(value);
        Utf8Formatter.TryFormat(key, value, out _);
    }
}
