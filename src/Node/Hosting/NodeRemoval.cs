using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Hosting;

/// <summary>Decides whether a node deletes its data. Only <see cref="PeerGreeting.DrainedRefusal"/> counts, because it
/// shows that the cluster has committed the removal of this very disk while that had no replicas. A node that was
/// declared lost or replaced, or that meets another cluster at the same addresses, may have the only replica of a
/// shard, and keeps its files. So does a copy of a directory, which an operator has made for a reason.</summary>
internal sealed partial class NodeRemoval
{
    /// <summary>A member that hangs must not delay the shutdown for long.</summary>
    private static readonly TimeSpan s_askTimeout = TimeSpan.FromSeconds(1);

    /// <summary>If the shutdown hangs, the process exits anyway, and its next start deletes the data.</summary>
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromMinutes(2);

    private readonly NodeRuntime _node;
    private readonly RemovedDirectory _directory;
    private readonly string _confirmation;
    private ImmutableHashSet<int> _confirmedBy = [];
    private volatile bool _isLost;
    private volatile bool _hasBegun;
    private volatile string _outcome = "Its data has not been deleted yet; start it again or delete its directory";
    private bool _isExpelled;

    /// <summary>Must precede <see cref="Members"/>, so that it knows each rejection before that acts on it.</summary>
    public NodeRemoval(NodeRuntime node)
    {
        (_node, _directory) = (node, new RemovedDirectory(node.Options, node.Directory));
        _confirmation = PeerGreeting.DrainedRefusal(node.Options.Id);
        node.Transport.TurnedAway += Note;
    }

    /// <summary>A node that still knows of replicas of its own does not rely on a single member.</summary>
    private bool IsConfirmed => Volatile.Read(ref _confirmedBy).Count is > 0 and var count
        && (IsEmpty || 2 * count > _node.Peers.Length) && !_isLost && !_node.Fence.IsLost;

    private bool IsEmpty => _node.Core.Routing.Map.Shards is { IsEmpty: false } shards
        && !shards.Any(shard => shard.Replicas.Any(replica => replica.Node == _node.Identity.Number));

    /// <summary>Stops a node that the other members reject. Any thread.</summary>
    public void OnExpelled(IOException reason)
    {
        if (!_hasBegun && !IsConfirmed)
            _node.Fence.OnRejected(reason);
        else if (!_hasBegun && _node.Origin.IsCopy)
            _node.OnFatal(new IOException($"{reason.Message}. Its data was kept, because it has been copied or moved"));
        else if (!Interlocked.Exchange(ref _isExpelled, true) && _node.Departure.Stage != DepartureStage.Stopping)
            _ = Task.Run(() => StopAsync(reason));
    }

    /// <summary>A scaling provider or an operator may stop a node before it has noticed its removal.</summary>
    public async Task AskMembersAsync()
    {
        if (IsConfirmed || !IsEmpty)
            return;
        using var limit = new CancellationTokenSource(s_askTimeout);
        await Task.WhenAll(_node.Peers.Select(async peer =>
        {
            if (await _node.Transport.AskAsync(new HostPort(peer.Host, peer.Port), limit.Token) is
                { Rejection: { } rejection } answer && answer.Greeting.Node == peer.Node)
                Note(peer.Node, rejection);
        }));
    }

    /// <summary>Records a confirmed removal in the directory, after which a kill cannot prevent the deletion.</summary>
    public void Record()
    {
        if (!_hasBegun && IsConfirmed && !_node.Origin.IsCopy)
            _hasBegun = Try(_directory.Begin);
    }

    /// <summary>Is called when the node's files are closed.</summary>
    public void DeleteData()
    {
        Record();
        if (!_hasBegun || !Try(_directory.Finish))
            return;
        _outcome = "Its data was deleted";
        Deleted(_node.Logger, _node.Options.Dir);
    }

    private void Note(int member, string rejection)
    {
        if (rejection == PeerGreeting.LostRefusal)
            _isLost = true;
        else if (rejection == _confirmation)
            ImmutableInterlocked.Update(ref _confirmedBy, static (all, one) => all.Add(one), member);
    }

    /// <summary>The owner exits at once when it is notified, so the node first stops itself.</summary>
    private async Task StopAsync(IOException reason)
    {
        try
        {
            await _node.DisposeAsync().AsTask().WaitAsync(s_stopTimeout);
        }
        finally
        {
            _node.OnFatal(new IOException($"{reason.Message}. {_outcome}", reason));
        }
    }

    private bool Try(Action step)
    {
        try
        {
            step();
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            NotDeleted(_node.Logger, _node.Options.Dir, failure.Message);
            return false;
        }
    }

    [LoggerMessage(4190, LogLevel.Information, "Deleted the data of this removed node in {Directory}")]
    private static partial void Deleted(ILogger logger, string directory);

    [LoggerMessage(4191, LogLevel.Error,
        "Failed to delete the data of this removed node, so delete {Directory} yourself: {Reason}")]
    private static partial void NotDeleted(ILogger logger, string directory, string reason);
}
