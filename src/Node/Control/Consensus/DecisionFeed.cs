using System.Buffers;
using System.Buffers.Binary;
using Microsoft.AspNetCore.Connections;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage;

namespace ShardStore.Node.Control.Consensus;

/// <summary>Tells other nodes what was decided: from where they are, command by command; or, where that is too long
/// ago, by a copy of the state.</summary>
/// <param name="host">Of the first loop.</param>
/// <param name="group">Has the state.</param>
/// <param name="commands">The newest.</param>
/// <param name="leader">Number of the leader that this node hears itself; 0 where it hears none. Such a node sends what
/// it has and then closes the stream.</param>
internal sealed class DecisionFeed(
    ReplicaHost host, ReplicaGroup group, DecidedCommands commands, Func<int> leader)
{
    private const int BatchBytes = 1 << 20;

    /// <summary>So often who listens hears that there is nothing new.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_checkpointPause = TimeSpan.FromMilliseconds(50);

    public async Task ServeAsync(PeerStream stream)
    {
        try
        {
            var token = stream.ConnectionClosed;
            var (input, output) = (stream.Transport.Input.AsStream(), stream.Transport.Output.AsStream());
            var asked = await DecisionFrame.ReadAsync(input, token);
            var position = asked.Number;
            if (asked.Kind == DecisionKind.CopyOf)
                await (await host.AskAsync(() => commands.WhenAt(position))).WaitAsync(token);
            while (await host.AskAsync(() => (group.IsBroken, commands.After(position, BatchBytes), commands.Next))
                is (false, var news, var next))
            {
                if (news is null || asked.Kind == DecisionKind.CopyOf)
                {
                    await CopyAsync(output, token);
                    // What is on its way goes with the stream: the other node ends it when it has all.
                    await DecisionFrame.ReadAsync(input, token);
                    break;
                }
                if (news.Count == 0 && leader() == 0)
                    break;
                foreach (var decided in news)
                {
                    await new DecisionFrame(DecisionKind.Command, decided.Position, decided.Command)
                        .WriteAsync(output, token);
                    position = decided.Position;
                }
                await ReportAsync(output, position, token);
                if (news.Sum(decided => decided.Command.Length) <= BatchBytes)
                    await ReportUntilAsync(next, output, position, token);
                // Closing the stream discards what is in transit, so a node without a leader pauses after every batch.
                else if (leader() == 0)
                    await Polling.NextAsync(s_pause, token);
            }
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException or ConnectionAbortedException
            or StorageCorruptException)
        {
            // The other node is gone, or has a vote now; it asks again when it wants more. A corrupt store has
            // reported itself.
            stream.Abort();
        }
        await stream.DisposeAsync();
    }

    /// <summary>Repeats that there is nothing new. Each node without a vote has such a stream, so this must not involve
    /// the first loop. A stale <see cref="ReplicaGroup.IsBroken"/> only delays the caller's own check.</summary>
    private async Task ReportUntilAsync(Task next, Stream output, ulong position, CancellationToken token)
    {
        while (await Task.WhenAny(next, Polling.NextAsync(s_pause, token)) != next && leader() != 0 && !group.IsBroken)
            await ReportAsync(output, position, token);
    }

    private Task ReportAsync(Stream output, ulong position, CancellationToken token)
    {
        token.ThrowIfCancellationRequested();
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, leader());
        return new DecisionFrame(DecisionKind.Reached, position, bytes).WriteAsync(output, token);
    }

    /// <summary>A checkpoint from now on, so that the commands that follow it are still kept.</summary>
    private async Task CopyAsync(Stream output, CancellationToken token)
    {
        var from = await host.AskAsync(() =>
        {
            group.Checkpoints.Want();
            return group.Raft.AppliedIndex;
        });
        while (!await host.AskAsync(() => group.Checkpoints.Checkpointed >= from && !group.Checkpoints.IsRunning))
        {
            await new DecisionFrame(DecisionKind.Wait, 0, default).WriteAsync(output, token);
            await Task.Delay(s_checkpointPause, token);
        }
        using var source = await host.AskAsync(() => group.Machine.Store.OpenSnapshot())
            ?? throw new IOException("there is no checkpoint of the cluster metadata");
        await new DecisionFrame(DecisionKind.Copy, (ulong)source.ChunkCount, default).WriteAsync(output, token);
        var chunk = new ArrayBufferWriter<byte>();
        for (var number = 0; number < source.ChunkCount; number++)
        {
            chunk.ResetWrittenCount();
            source.ReadChunk(number, chunk);
            await new DecisionFrame(DecisionKind.Chunk, (ulong)number, chunk.WrittenMemory).WriteAsync(output, token);
        }
    }
}
