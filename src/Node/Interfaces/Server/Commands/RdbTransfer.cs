using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.FanOuts;
using ShardStore.Node.Interfaces.Server.Snapshots;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Streams an <see cref="RdbSnapshot"/> to a client, as fast as that receives it.</summary>
internal sealed class RdbTransfer(ConnectionSession session)
{
    private static readonly TimeSpan s_abortCheck = TimeSpan.FromMilliseconds(250);

    private readonly RespConnection _connection = session.Connection!;
    private readonly ImmutableArray<ShardRange> _shards = ShardFanOut.OwnShards(session);
    private readonly byte[] _endMark = Encoding.ASCII.GetBytes(RandomNumberGenerator.GetHexString(40));
    private volatile TaskCompletionSource? _sent;
    private volatile bool _isFinished;

    public bool IsOver => _isFinished || _connection.IsAborted;

    /// <summary>Called on the connection's loop when nothing is waiting to be sent.</summary>
    public void Continue() => _sent?.TrySetResult();

    /// <summary>Returns null, or the error. The protocol has no way to report one inside a file, so the client then
    /// only sees the file break off.</summary>
    public async Task<string?> SendAsync()
    {
        var isComplete = false;
        try
        {
            await new RdbSnapshot(session.Server, _shards, PushAsync).WriteAsync();
            _connection.Push(_endMark);
            isComplete = true;
            return null;
        }
        catch (IOException failure)
        {
            if (!_connection.IsAborted)
                session.Server.Live.Failures.Report("sync", failure);
            return $"ERR failed to create the RDB file: {failure.Message}";
        }
        finally
        {
            if (!isComplete && _sent is not null)
                _connection.Abort();
            _isFinished = true;
        }
    }

    private async Task PushAsync(byte[] piece)
    {
        byte[] head = _sent is null ? [.. "$EOF:"u8, .. _endMark, .. "\r\n"u8] : [];
        var sent = _sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _connection.Push(head, piece);
        while (!sent.Task.IsCompleted && !_connection.IsAborted)
            await sent.Task.WaitAsync(s_abortCheck).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_connection.IsAborted)
            throw new IOException("the client has disconnected");
    }
}
