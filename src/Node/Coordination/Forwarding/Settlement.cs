using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>The elements that one blocking pop has removed from a key. See <see cref="Deliveries"/>.</summary>
internal sealed record Delivery(byte[] Key, long Id);

/// <summary>The write that confirms a delivery, or puts its elements back.</summary>
/// <param name="delivery">What was popped.</param>
/// <param name="isDelivered">Whether the client has received it.</param>
/// <param name="done">Called once, after the last attempt.</param>
internal sealed class Settlement(Delivery delivery, bool isDelivered, Action done) : IRequestOwner
{
    public bool IsGone => false;

    /// <summary>Takes a confirmation that has failed. Elements need no second attempt to be put back, because that
    /// also happens after their timeout.</summary>
    public Action<Settlement>? Repeat { get; set; }

    public ClientRequest NewAttempt(long nowMicros)
    {
        var command = isDelivered ? Deliveries.ConfirmName : Deliveries.RequeueName;
        var request = new ClientRequest(this);
        request.Prepare(protocol: 2);
        request.Arguments.Add(command);
        request.Arguments.Add(delivery.Key);
        request.Arguments.Add(delivery.Id);
        (request.Spec, request.IsWrite) = (ShardCommands.Table.Find(command)!, true);
        request.SubmittedMicros = nowMicros;
        return request;
    }

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        if (isDelivered && Repeat is not null && request.IsError)
            Repeat(this);
        else
            done();
    }
}
