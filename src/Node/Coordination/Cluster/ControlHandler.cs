using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Answers what other nodes ask of this one. On the first loop; what is asked about a shard is answered on the
/// loop of that shard.</summary>
public sealed class ControlHandler(
    ReplicaHosts hosts, MetaGroup meta, LevelKeeper levels, SlotHistory slots,
    Action<ControlRequest, Action<ControlReply>> execute)
{
    public void Handle(ControlRequest request, Action<ControlReply> done)
    {
        if (request.Kind == ControlKind.ProposeMeta)
        {
            ProposeMeta(request, done);
            return;
        }
        if (request.Kind == ControlKind.Execute)
        {
            execute(request, done);
            return;
        }
        if (request.Kind == ControlKind.TellLevel)
        {
            done(levels.Describe(request));
            return;
        }
        if (request.Kind == ControlKind.PrepareFinalization)
        {
            levels.Prepare(request, done);
            return;
        }
        if (request.Kind == ControlKind.TellAsker)
        {
            done(ForwardedUser.Answer(request));
            return;
        }
        if (request.Kind == ControlKind.UsersVersion)
        {
            done(new ControlReply { Id = request.Id, Ok = true, Index = (ulong)(meta.State.Users?.Version ?? 0) });
            return;
        }
        if (request.Kind is ControlKind.ScriptsVersion or ControlKind.ParametersVersion)
        {
            var applied = request.Kind == ControlKind.ScriptsVersion
                ? meta.State.Scripts.Version : meta.State.Cluster?.ParametersVersion ?? 0;
            done(new ControlReply { Id = request.Id, Ok = true, Index = (ulong)applied });
            return;
        }
        if (request.Kind is ControlKind.LoadBySlot or ControlKind.LoadByHour)
        {
            done(SlotLoadQuery.Answer(request, slots));
            return;
        }
        var host = hosts.Of((ulong)request.Shard);
        hosts.First.Tell(host, () => new ShardControl(host).Handle(
            request, reply => host.Tell(hosts.First, () => done(AsOrdered(reply, request)))));
    }

    /// <summary>How far the cluster's own state is, is for its consensus to say.</summary>
    private ControlReply AsOrdered(ControlReply reply, ControlRequest request)
    {
        if (request.Shard != (int)BootstrapLayout.MetaGroup || reply.Status is not { } status)
            return reply;
        // A new leader may not have applied all that was committed before its term. A starting node that caught up
        // only that far would serve clients with outdated users.
        return meta.IsLeader ? reply with { Status = status with { Applied = meta.Consensus.Applied } }
            : ControlPlane.Failure(request.Id, "this node does not lead the metadata group yet");
    }

    private void ProposeMeta(ControlRequest request, Action<ControlReply> done)
    {
        if (request.Command is null || !meta.IsLeader)
        {
            done(ControlPlane.Failure(request.Id, "this node does not lead the metadata group"));
            return;
        }
        meta.Propose(request.Command, result =>
            done(new ControlReply { Id = request.Id, Ok = true, Meta = result }));
    }
}
