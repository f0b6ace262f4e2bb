using System.Buffers;
using System.Text;
using ShardStore.Cli.Backup;

namespace ShardStore.Cli.Import;

/// <summary>Connects to a server as its replica, with PSYNC. It receives a snapshot, and then spools the stream of
/// commands. It acknowledges what has been applied, so the source's INFO replication shows the true lag.</summary>
internal sealed class ReplicaLink(SourceServer server, StreamSpool spool) : IDisposable
{
    /// <summary>Valkey sends field TTLs only to a replica that names a release which reads them. Redis rejects the
    /// option, which does no harm.</summary>
    private const string ValkeyVersion = "9.1.0";

    private const int ReconnectsMax = 30;
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);

    private SourceConnection? _connection;

    public string ReplicationId { get; private set; } = "?";
    public long ReceivedOffset { get; private set; }
    public long AppliedOffset { get; set; }

    /// <summary>Returns false if the source cannot continue from the offset, and sends a snapshot instead.</summary>
    public async Task<bool> TryContinueAsync(string replicationId, long offset, CancellationToken stop)
    {
        (var continues, ReplicationId, ReceivedOffset) = await AskAsync(replicationId, offset, stop);
        AppliedOffset = ReceivedOffset;
        return continues;
    }

    private async Task<(bool Continues, string Id, long Offset)> AskAsync(
        string replicationId, long offset, CancellationToken stop)
    {
        _connection?.Dispose();
        _connection = await SourceConnection.OpenAsync(server.Address, server.Access, stop);
        await _connection.PipelineAsync(
            [["REPLCONF", "capa", "eof", "capa", "psync2"], ["REPLCONF", "version", ValkeyVersion]], stop);
        await _connection.SendAsync([["PSYNC", replicationId, replicationId == "?" ? "-1" : $"{offset + 1}"]], stop);
        var line = await _connection.ReadLineAsync(stop);
        return line.Split(' ') switch
        {
            ["+CONTINUE"] => new(true, replicationId, offset),
            ["+CONTINUE", var id] => new(true, id, offset),
            ["+FULLRESYNC", var id, var text] when long.TryParse(text, out var start) => new(false, id, start),
            _ => throw new BackupException($"the source {server.Address} refused to replicate ({line}); "
                + "allow PSYNC for this user, or import an RDB file"),
        };
    }

    /// <summary>The snapshot follows its length or, without a disk on the source, a marker that also ends it. In that
    /// case, nothing follows until the first acknowledgement.</summary>
    public async Task DownloadAsync(string path, Action<long> received, CancellationToken stop)
    {
        var header = await _connection!.ReadLineAsync(stop);
        var marker = header.StartsWith("$EOF:", StringComparison.Ordinal) ? Encoding.ASCII.GetBytes(header[5..]) : null;
        var length = long.MaxValue;
        if (marker is null && !(header.StartsWith('$') && long.TryParse(header[1..], out length) && length > 0))
            throw new BackupException($"the source {server.Address} sent no snapshot: {header}");
        await using var file = File.Create(path);
        await _connection.ReadAsync((ref input) =>
        {
            var count = Math.Clamp(input.Length - (marker?.Length ?? 0), 0, length - file.Position);
            foreach (var part in input.Slice(0, count))
                file.Write(part.Span);
            received(count);
            input = input.Slice(count);
            if (marker is null || !input.ToArray().AsSpan().SequenceEqual(marker))
                return file.Position == length;
            input = input.Slice(input.End);
            return true;
        }, stop);
        file.Flush(flushToDisk: true);
    }

    /// <summary>Runs until it is stopped or the stream is lost, which the reader of the spool then learns.</summary>
    public async Task ReceiveAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                using var connected = CancellationTokenSource.CreateLinkedTokenSource(stop);
                Task[] tasks = [SpoolAsync(connected.Token), AcknowledgeAsync(connected.Token)];
                var ended = await Task.WhenAny(tasks);
                await connected.CancelAsync();
                await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                // Only a lost connection is retried. A BackupException is an IOException too, but it is final.
                if (ended.Exception?.InnerException is BackupException or not IOException)
                    await ended;
                await ReconnectAsync(stop);
            }
        }
        catch (Exception failure)
        {
            spool.Fail(failure);
        }
    }

    public BackupException CannotContinue() => new(
        $"the source {server.Address} no longer has the changes since the import last read them; raise its "
        + "repl-backlog-size, and use --restart to delete the keys in the cluster and copy everything again");

    public void Dispose() => _connection?.Dispose();

    private Task SpoolAsync(CancellationToken stop) => _connection!.ReadAsync((ref input) =>
    {
        try
        {
            spool.Write(input);
        }
        catch (IOException failure)
        {
            throw new BackupException($"could not store the source's changes: {failure.Message}", failure);
        }
        ReceivedOffset += input.Length;
        input = input.Slice(input.End);
        return false;
    }, stop);

    private async Task AcknowledgeAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(s_period / 4);
        do
        {
            await _connection!.SendAsync([["REPLCONF", "ACK", $"{AppliedOffset}"]], stop);
        }
        while (await timer.WaitForNextTickAsync(stop));
    }

    private async Task ReconnectAsync(CancellationToken stop)
    {
        for (var attempt = 1; ; attempt++)
        {
            await Task.Delay(s_period, stop);
            try
            {
                if (await AskAsync(ReplicationId, ReceivedOffset, stop) is (true, var id, _))
                {
                    ReplicationId = id;
                    return;
                }
            }
            catch (IOException) when (attempt < ReconnectsMax)
            {
                continue;
            }
            throw CannotContinue();
        }
    }
}
