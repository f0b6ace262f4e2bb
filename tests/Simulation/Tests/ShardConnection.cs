using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Requests;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>Pipelines commands to the shard of a <see cref="CalmCluster"/>, as a client's connection does.</summary>
internal sealed class ShardConnection(SimulatedNode node, Action<string>? onCompleted = null)
{
    private readonly RequestsInFlight _inFlight = new();

    /// <summary>The slot that redirects name. By default, the requests are for the shard as a whole.</summary>
    public int Slot { get; init; } = -1;

    public bool IsIdle => !_inFlight.Any;

    public bool MustDrain => _inFlight.MustDrain;

    /// <summary>The returned array is filled as the replies arrive.</summary>
    public string[] Send(params string[] lines)
    {
        var replies = new string[lines.Length];
        var requests = lines.Select((line, place) => Request(line, reply => replies[place] = reply)).ToArray();
        node.OnLoopOf(CalmCluster.Shard, host => Assert.All(
            requests, request => Assert.True(host.Mailbox.TryPost(request))));
        return replies;
    }

    /// <summary>Each request has its own owner, as the internal requests of a command such as FLUSHALL do.</summary>
    private ClientRequest Request(string line, Action<string> done)
    {
        var request = new ClientRequest(new Owner(reply =>
        {
            done(reply);
            onCompleted?.Invoke(line);
        }));
        request.Prepare(2);
        foreach (var word in line.Split(' '))
            request.Arguments.Add(Encoding.ASCII.GetBytes(word));
        request.Spec = ShardCommands.Table.Resolve(request.Arguments.List)!;
        (request.ShardId, request.Slot, request.IsWrite) = (CalmCluster.Shard, Slot, request.Spec.IsWrite);
        request.Follow(_inFlight);
        return request;
    }

    private sealed class Owner(Action<string> done) : IRequestOwner
    {
        public bool IsGone => false;

        public void OnCompleted(ClientRequest request, int replyBytes) =>
            done(Encoding.ASCII.GetString(request.Reply.Written).TrimEnd());
    }
}
