using System.Buffers;
using ShardStore.Engine;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Encodes an entry of large values into the memory in which the log keeps it. Other entries go through a
/// shared buffer, because the room that their estimates leave unused would be much of their memory.</summary>
internal sealed class EntryBuffer : IBufferWriter<byte>
{
    // Flags, a limit, a ticket, a database and counts.
    private const int HeadBytesMax = 64;
    private const int LengthBytesMax = 5;

    private byte[] _shared = [];
    private byte[] _bytes = [];
    private int _length;

    public ReadOnlyMemory<byte> Encode(List<ClientRequest> requests, long timeMs)
    {
        var (argumentBytes, otherBytesMax) = (0, HeadBytesMax);
        foreach (var request in requests)
        {
            argumentBytes += request.IsWrite ? request.Logged.ByteCount : 0;
            otherBytesMax += request.IsWrite ? HeadBytesMax + (LengthBytesMax * request.Logged.Count) : 0;
        }
        var (bytesMax, isShared) = (argumentBytes + otherBytesMax, otherBytesMax > argumentBytes / 8);
        if (isShared && _shared.Length < bytesMax)
            _shared = GC.AllocateUninitializedArray<byte>(Math.Max(bytesMax, 2 * _shared.Length));
        (_bytes, _length) = (isShared ? _shared : GC.AllocateUninitializedArray<byte>(bytesMax), 0);
        ShardStateMachine.Encode(requests, timeMs, this);
        var entry = _bytes.AsMemory(0, _length);
        _bytes = [];
        return isShared ? EntryMemory.Copy(entry.Span) : entry;
    }

    public void Advance(int count) => _length += count;

    public Memory<byte> GetMemory(int sizeHint = 0) => _bytes.AsMemory(_length);

    public Span<byte> GetSpan(int sizeHint = 0) => _bytes.AsSpan(_length);
}
