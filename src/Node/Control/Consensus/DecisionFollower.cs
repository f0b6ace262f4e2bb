using System.Buffers.Binary;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage;

namespace ShardStore.Node.Control.Consensus;

/// <summary>Keeps the state of a node up to date that has no vote, hears no leader, or was away for longer than the
/// voters' log goes back: it asks one voter after the other.</summary>
/// <param name="host">Of the first loop.</param>
/// <param name="commands">Gets what is heard.</param>
/// <param name="replacement">Gets a copy where there is too much to tell.</param>
/// <param name="streams">To other nodes.</param>
internal sealed class DecisionFollower(
    ReplicaHost host, DecidedCommands commands, StateReplacement replacement, PeerStreams streams)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_unneededPause = TimeSpan.FromMilliseconds(500);

    /// <summary>Of a voter that says nothing: it tells every half second that there is nothing new.</summary>
    private static readonly TimeSpan s_silenceMax = TimeSpan.FromSeconds(3);

    /// <summary>A little more than the half second after which a voter reports that there is nothing new.</summary>
    private const long OverdueMs = 600;

    /// <summary>Longer, since a copy that is given up begins anew.</summary>
    private static readonly TimeSpan s_chunkWaitMax = TimeSpan.FromSeconds(30);
    private int _leader;
    private int _source;
    private long _heardAtMs;

    /// <summary>Whom the voters follow, as last heard; 0 while nobody tells.</summary>
    public int Leader => Volatile.Read(ref _leader);

    /// <summary>The node that this one listens to if its next report is late, and otherwise 0.</summary>
    public int OverdueNode =>
        Environment.TickCount64 - Volatile.Read(ref _heardAtMs) > OverdueMs ? Volatile.Read(ref _source) : 0;

    /// <summary>Whether this node needs to be told, asked all the time.</summary>
    public required Func<bool> IsNeeded { get; init; }

    /// <summary>The store of the state is damaged: only a copy helps.</summary>
    public required Func<bool> IsDamaged { get; init; }

    /// <summary>Numbers of the other nodes.</summary>
    public required Func<IReadOnlyList<int>> Others { get; init; }

    /// <summary>The voters as the controller last reported them, if it has.</summary>
    public Func<IReadOnlyList<int>> RecentVoters { get; set; } = () => [];

    public async Task RunAsync(CancellationToken stop)
    {
        for (var turn = 0; !stop.IsCancellationRequested; turn++)
        {
            if (IsNeeded() && Others() is { Count: > 0 } others && await ListenAsync(SourceFor(turn, others), stop))
                continue;
            var isNeeded = IsNeeded();
            if (!isNeeded)
                Volatile.Write(ref _leader, 0);
            await (isNeeded ? Task.Delay(s_pause, stop) : Polling.NextAsync(s_unneededPause, stop))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The leader, where one is known, because it also relays the load of all nodes. Otherwise, every second
    /// turn goes to a recent voter, so that the search does not take longer in a large cluster.</summary>
    private int SourceFor(int turn, IReadOnlyList<int> others)
    {
        if (Leader is var leader && others.Contains(leader))
            return leader;
        int[] voters = [.. RecentVoters().Intersect(others)];
        return voters.Length == 0 ? others[turn % others.Count]
            : turn % 2 == 0 ? voters[turn / 2 % voters.Length]
            : others[turn / 2 % others.Count];
    }

    /// <summary>True when another node is the better one to listen to.</summary>
    private async Task<bool> ListenAsync(int node, CancellationToken stop)
    {
        try
        {
            await using var stream = streams.Open(node, PeerService.Decisions);
            stream.AcknowledgesEveryPart = true;
            using var silence = CancellationTokenSource.CreateLinkedTokenSource(stop, stream.ConnectionClosed);
            var (input, output) = (stream.Transport.Input.AsStream(), stream.Transport.Output.AsStream());
            var question = await host.AskAsync(() => IsDamaged()
                ? new DecisionFrame(DecisionKind.CopyOf, replacement.Prepare(), default)
                : new DecisionFrame(DecisionKind.After, commands.Position, default));
            await question.WriteAsync(output, silence.Token);
            Volatile.Write(ref _source, node);
            var wantsCopy = question.Kind == DecisionKind.CopyOf;
            while (IsNeeded() && IsDamaged() == wantsCopy && (wantsCopy || !KnowsBetterThan(node)))
            {
                silence.CancelAfter(s_silenceMax);
                Volatile.Write(ref _heardAtMs, Environment.TickCount64);
                var said = await DecisionFrame.ReadAsync(input, silence.Token);
                if (said.Kind == DecisionKind.Command)
                    await TakeAsync(said, silence.Token);
                else if (said.Kind == DecisionKind.Reached && said.Bytes.Length == sizeof(int))
                    Volatile.Write(ref _leader, BinaryPrimitives.ReadInt32LittleEndian(said.Bytes.Span));
                else if (said.Kind == DecisionKind.Copy)
                {
                    await CopyAsync(input, (int)said.Number, stop);
                    break;
                }
                else if (said.Kind != DecisionKind.Wait)
                    throw new InvalidDataException($"node {node} sent an unknown message type: {said.Kind}");
            }
            return IsNeeded();
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException or InvalidDataException
            or StorageCorruptException)
        {
            // That node is away, has no vote, or sent what is damaged: the next one may do better.
            Volatile.Write(ref _leader, 0);
            host.Post(replacement.GiveUp);
            return false;
        }
        finally
        {
            Volatile.Write(ref _source, 0);
        }
    }

    /// <summary>A leader that has just been removed is still named by the voters, and cannot be asked.</summary>
    private bool KnowsBetterThan(int node) => Leader != node && Others().Contains(Leader);

    private async Task TakeAsync(DecisionFrame said, CancellationToken token)
    {
        var before = await host.AskAsync(() =>
        {
            commands.Take(said.Number, said.Bytes.ToArray(), new MetaProposal(static _ => { }));
            return commands.WhenRoom();
        });
        await before.WaitAsync(token);
    }

    private async Task CopyAsync(Stream input, int chunks, CancellationToken stop)
    {
        var (directory, generation) = await host.AskAsync(() => replacement.Next);
        // Left by a copy that did not get through.
        host.Stores.Delete(directory);
        using (var silence = CancellationTokenSource.CreateLinkedTokenSource(stop))
        using (var receiver = host.Stores.Receive(directory))
        {
            for (var number = 0; number < chunks; number++)
            {
                silence.CancelAfter(s_chunkWaitMax);
                receiver.WriteChunk(number, (await DecisionFrame.ReadAsync(input, silence.Token)).Bytes.Span);
            }
            receiver.Complete();
        }
        var store = host.Stores.Open(directory, out var state);
        var replaced = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        host.Post(() => replacement.Begin(store, generation, state!.ClockMs, failure =>
        {
            if (failure is null)
                replaced.SetResult();
            else
                replaced.SetException(failure);
        }));
        await replaced.Task;
    }
}
