using System.Buffers.Text;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>The value that belongs to a key: its number, then letters, no better to compress than text and readable in
/// a dump.</summary>
internal sealed class BenchValues
{
    /// <summary>Neighbouring keys get other letters, so that a store cannot pack them together.</summary>
    private const int Shifts = 1024;

    private readonly byte[] _letters;
    private readonly int _length;

    public BenchValues(BenchOptions options)
    {
        _length = options.ValueBytes;
        _letters = new byte[_length + Shifts];
        var random = new Random(options.Seed);
        for (var i = 0; i < _letters.Length; i++)
            _letters[i] = (byte)('a' + random.Next(26));
    }

    public void Fill(long key, Span<byte> value)
    {
        _letters.AsSpan((int)(key % Shifts), _length).CopyTo(value);
        Utf8Formatter.TryFormat(key, value, out _);
    }
}
