using System.Text;

namespace ShardStore.Tests;

/// <summary>What a program has written so far. Any thread may write and read it.</summary>
internal sealed class CapturedText : TextWriter
{
    private readonly StringBuilder _text = new();

    public override Encoding Encoding => Encoding.UTF8;

    public override void Write(char value) => Write(value.ToString());

    public override void Write(string? value)
    {
        lock (_text)
            _text.Append(value);
    }

    /// <summary>Ignores null, with which a process reports the end of a stream.</summary>
    public override void WriteLine(string? value) => Write(value is null ? null : value + "\n");

    public override string ToString()
    {
        lock (_text)
            return _text.ToString();
    }
}
