using System.Buffers;
using System.Buffers.Text;
using ShardStore.Resp;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>What has come from a node and is not handled yet. Strings, nearly all that a load gets, are read where they
/// lie; anything else goes through <see cref="RespReplyReader"/>, which copies.</summary>
internal sealed class BenchInput
{
    private readonly RespReplyReader _others = new();
    private byte[] _bytes = new byte[8 * 1024];
    private int _start;
    private int _end;

    // The reader of other replies keeps its place in one that is not all there.
    private bool _isOther;

    /// <summary>Where the next bytes go.</summary>
    public Memory<byte> Room()
    {
        if (_start == _end)
        {
            (_start, _end) = (0, 0);
        }
        else if (_end > _bytes.Length * 3 / 4)
        {
            var into = _start < _bytes.Length / 2 ? new byte[_bytes.Length * 2] : _bytes;
            _bytes.AsSpan(_start, _end - _start).CopyTo(into);
            (_bytes, _start, _end) = (into, 0, _end - _start);
        }
        return _bytes.AsMemory(_end);
    }

    public void Add(int count) => _end += count;

    /// <summary>The next reply, when all of it is there.</summary>
    /// <exception cref="RespReplyFormatException">The bytes are not RESP.</exception>
    public bool TryTake(out BenchReply reply)
    {
        reply = default;
        if (_start == _end)
            return false;
        if (_isOther || _bytes[_start] is not ((byte)'$' or (byte)'+'))
            return TryTakeOther(out reply);
        var unread = _bytes.AsSpan(_start, _end - _start);
        var line = unread.IndexOf((byte)'\n') + 1;
        if (line == 0)
            return false;
        if (unread[0] == '+')
        {
            reply = new BenchReply(RespReplyKind.SimpleString, unread[1..Math.Max(1, line - 2)]);
            _start += line;
            return true;
        }
        if (!Utf8Parser.TryParse(unread[1..], out int length, out _) || length < -1)
            return TryTakeOther(out reply);
        if (length == -1)
        {
            reply = new BenchReply(RespReplyKind.Null, default);
            _start += line;
            return true;
        }
        if (unread.Length - line - 2 < length)
            return false;
        reply = new BenchReply(RespReplyKind.BulkString, unread.Slice(line, length));
        _start += line + length + 2;
        return true;
    }

    private bool TryTakeOther(out BenchReply reply)
    {
        var unread = new ReadOnlySequence<byte>(_bytes, _start, _end - _start);
        _isOther = !_others.TryRead(ref unread, out var read);
        reply = new BenchReply(read.Kind, read.Bytes.Span);
        _start = _end - (int)unread.Length;
        return !_isOther;
    }
}
