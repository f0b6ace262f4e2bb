using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Shards.Serving;

/// <summary>Confirms reads without a clock or a disk. A loop first reads a local replica, and then asks other nodes for
/// the terms of theirs. If a majority is still in the replica's term, no later leader existed at the time of the read.
/// A follower also needs the leader's commit index, which must not exceed what it had applied. This is the read index
/// of the Raft thesis (§6.4) with the read moved to the front, so that one message serves all shards and no shard's
/// loop takes part. One for each node, thread-safe.
/// <code>question: loop round (shard readsServed)*
/// answer: loop round (replica term commitIndex)*, with 0 for whatever the node does not have</code></summary>
internal sealed class ReadQuorums
{
    [ThreadStatic]
    private static FrameBuffer? t_answer;

    private readonly ReadConfirmer[] _confirmers;
    private readonly ReadBoard _replicas;
    private readonly PeerMessenger _messenger;

    public ReadQuorums(IEnumerable<IRequestLoop> loops, ReadBoard replicas, PeerMessenger messenger)
    {
        (_replicas, _messenger) = (replicas, messenger);
        _confirmers = [.. loops.Select(loop => new ReadConfirmer(loop, replicas, messenger))];
        messenger.Handle(MessageTopic.TermRequests, OnQuestion);
        messenger.Handle(MessageTopic.Terms, (node, message) =>
            _confirmers[new MessageReader(message).ReadInt() % _confirmers.Length].PostAnswer(node, message));
    }

    public ReadConfirmer Of(int loop) => _confirmers[loop];

    private void OnQuestion(int fromNode, ReadOnlySpan<byte> bytes)
    {
        if (_messenger.IsBackedUp(fromNode))
            return;
        var question = new MessageReader(bytes);
        var answer = t_answer ??= new FrameBuffer();
        answer.Reset();
        answer.WriteNumber(question.ReadInt());
        answer.WriteNumber(question.ReadNumber());
        while (question.HasMore)
        {
            var (replica, served) = (_replicas.Find(question.ReadInt()), question.ReadInt());
            var view = replica?.View;
            answer.WriteNumber((long)(view?.Self.Value ?? 0));
            answer.WriteNumber((long)(view?.Term.Value ?? 0));
            answer.WriteNumber((long)(view is { IsLeader: true } ? replica!.GrantReadIndex(view, served) : 0));
        }
        _messenger.Send(fromNode, MessageTopic.Terms, answer.Written);
    }
}
