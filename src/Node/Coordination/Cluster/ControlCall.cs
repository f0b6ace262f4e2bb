using System.Text.Json;
using System.Text.Json.Serialization;
using ShardStore.Storage.Segments;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>A request between nodes that is encoded and answered in the background, because it covers many shards or
/// needs I/O. The serializer's context is created only when it is first needed.</summary>
internal sealed class ControlCall<TRequest, TReply>(
    MetadataAccess access, ControlKind kind, Func<JsonSerializerContext> json)
{
    /// <summary>Must be called before the node's loops start.</summary>
    public void Serve(Func<TRequest, Task<TReply>> answer) => access.Control.Handle(
        [kind], (request, done) => _ = Task.Run(async () =>
        {
            var reply = await AnswerAsync(request, answer);
            access.Host.Post(() => done(reply));
        }));

    /// <summary>Returns either the reply or the reason why there is none. Any thread may call it.</summary>
    public async Task<(TReply? Value, string? Error)> AskAsync(int node, TRequest question, CancellationToken stop)
    {
        var request = new ControlRequest { Id = 0, Kind = kind, Arguments = [Encode(question)] };
        var reply = await access.Host.CallAsync<ControlReply>(done => access.Control.Ask(node, request, done))
            .WaitAsync(stop);
        return reply.Ok ? (Decode<TReply>(reply.Reply), null) : (default, reply.Error);
    }

    private async Task<ControlReply> AnswerAsync(ControlRequest request, Func<TRequest, Task<TReply>> answer)
    {
        try
        {
            var reply = await answer(Decode<TRequest>(request.Arguments[0]));
            return new ControlReply { Id = request.Id, Ok = true, Reply = Encode(reply) };
        }
        // The caller reports the failure to the operator.
        catch (Exception failure)
        {
            return ControlPlane.Failure(request.Id, failure.Message);
        }
    }

    private byte[] Encode<T>(T value) =>
        Lz4Block.Pack(JsonSerializer.SerializeToUtf8Bytes(value, typeof(T), json()));

    private T Decode<T>(byte[] bytes) => (T)JsonSerializer.Deserialize(Lz4Block.Unpack(bytes), typeof(T), json())!;
}
