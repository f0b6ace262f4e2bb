using Google.Protobuf;
using Grpc.Core;

namespace ShardStore.Scenarios.Stores;

/// <summary>The calls of etcd's v3 API that a load needs, with the fields that it needs.</summary>
internal static class EtcdMessages
{
    private const int KeyField = 1;
    private const int PutValueField = 2;
    private const int RangeKvsField = 2;
    private const int TxnSuccessField = 2;
    private const int OperationPutField = 2;
    private const int KvValueField = 5;

    private static readonly Marshaller<byte[]> s_bytes = Marshallers.Create(bytes => bytes, bytes => bytes);

    public static readonly Method<byte[], byte[]> Put =
        new(MethodType.Unary, "etcdserverpb.KV", "Put", s_bytes, s_bytes);

    public static readonly Method<byte[], byte[]> Range =
        new(MethodType.Unary, "etcdserverpb.KV", "Range", s_bytes, s_bytes);

    /// <summary>Several writes at once.</summary>
    public static readonly Method<byte[], byte[]> Txn =
        new(MethodType.Unary, "etcdserverpb.KV", "Txn", s_bytes, s_bytes);

    public static byte[] PutRequest(ByteString key, ByteString value) =>
        Message((KeyField, key), (PutValueField, value));

    public static byte[] RangeRequest(ByteString key) => Message((KeyField, key));

    public static byte[] TxnRequest(IEnumerable<byte[]> puts) => Message([.. puts.Select(
        put => (TxnSuccessField, ByteString.CopyFrom(Message((OperationPutField, ByteString.CopyFrom(put))))))]);

    /// <summary>The value of the first key that was found; null when none was.</summary>
    public static ByteString? ValueIn(byte[] rangeResponse) =>
        FieldOf(rangeResponse, RangeKvsField) is { } found ? FieldOf(found.ToByteArray(), KvValueField) : null;

    private static byte[] Message(params ReadOnlySpan<(int Number, ByteString Value)> fields)
    {
        using var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, leaveOpen: true))
        {
            foreach (var (number, value) in fields)
            {
                output.WriteTag(number, WireFormat.WireType.LengthDelimited);
                output.WriteBytes(value);
            }
        }
        return bytes.ToArray();
    }

    private static ByteString? FieldOf(byte[] message, int number)
    {
        using var input = new CodedInputStream(message);
        while (input.ReadTag() is var tag and not 0)
        {
            if (tag == WireFormat.MakeTag(number, WireFormat.WireType.LengthDelimited))
                return input.ReadBytes();
            input.SkipLastField();
        }
        return null;
    }
}
