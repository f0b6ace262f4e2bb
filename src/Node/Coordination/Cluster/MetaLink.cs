using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>What a loop has of the meta group, which is on the first one: the shards on record, and the way to ask and
/// to propose. One a loop, owned by it.</summary>
public sealed class MetaLink
{
    private readonly RecordPublisher _records;
    private readonly QuestionExchange _questions;

    public MetaLink(ReplicaHost host, RecordPublisher records, QuestionExchange questions)
    {
        (Host, _records, _questions) = (host, records, questions);
        records.Add(this);
    }

    public ReplicaHost Host { get; }

    private ReplicaHost First => _records.Host;

    public ShardsOnRecord Record { get; private set; } = ShardsOnRecord.None;

    /// <summary>On this loop: there is another <see cref="Record"/>.</summary>
    public event Action? Changed;

    /// <summary>Changes the cluster's state. <paramref name="done"/> is called on this loop, exactly once; where this
    /// node has applied the command, <see cref="Record"/> shows it by then.</summary>
    public void Propose(MetaCommand command, Action<MetaResult> done) =>
        Host.Tell(First, () => _records.Meta.Propose(command, result =>
        {
            _records.PublishIfStale();
            First.Tell(Host, () => done(result));
        }));

    /// <summary>Asks a node, which may be this one. <paramref name="done"/> is called on this loop, exactly once.
    /// </summary>
    public void Ask<TRequest, TReply>(
        int node, Question<TRequest, TReply> question, TRequest request, Action<Answer<TReply>> done) =>
        Host.Tell(First, () => _questions.Ask(node, question, request, reply => First.Tell(Host, () => done(reply))));

    /// <summary>Finds out whether <see cref="Record"/> has every change that the controller has applied. <paramref
    /// name="done"/> is called on this loop, exactly once.</summary>
    public void ConfirmRecord(Action<bool> done) => Host.Tell(First, () =>
    {
        var meta = _records.Meta;
        if (meta.LeaderNode == 0)
        {
            First.Tell(Host, () => done(false));
            return;
        }
        _questions.Ask(meta.LeaderNode, ShardQuestions.Status, (int)BootstrapLayout.MetaGroup, status =>
        {
            _records.PublishIfStale();
            var isCurrent = meta.Consensus.IsCurrent && meta.Consensus.Applied >= status.Value?.Applied;
            First.Tell(Host, () => done(isCurrent));
        });
    });

    internal void Update(ShardsOnRecord record)
    {
        Record = record;
        Changed?.Invoke();
    }
}
