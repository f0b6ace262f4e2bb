using System.Diagnostics;
using System.Text;
using ShardStore.Cli.Backup;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>Imports one server: its snapshot first, and then its stream of changes.</summary>
internal sealed class SourceFollower : IAsyncDisposable
{
    private const int ReadBytes = 1 << 20;

    private readonly ImportRun _run;
    private readonly StreamSpool _spool;
    private readonly ReplicaLink _link;
    private readonly CancellationTokenSource _disposed = new();
    private readonly RespRequestReader _parser = new(new RespLimits { ArgumentsMax = 64 << 20 });
    private readonly RespArguments _command = new();
    private readonly Dictionary<ulong, ChangeApplier> _appliers = [];
    private SourcePosition _position = new();
    private long _uncertainOffset;
    private Task _receiving = Task.CompletedTask;

    public SourceFollower(ImportRun run, SourceServer server)
    {
        (_run, Server) = (run, server);
        _spool = new StreamSpool(run.State.PathOf(server.Name + ".stream"));
        _link = new ReplicaLink(server, _spool);
    }

    public SourceServer Server { get; }

    /// <summary>Null once it has been copied.</summary>
    public RdbFile? Snapshot { get; private set; }

    public long LagBytes => Math.Max(0, _link.ReceivedOffset - _link.AppliedOffset);
    public long CommandCount { get; private set; }

    private string SnapshotPath => _run.State.PathOf(Server.Name + ".rdb");

    public async Task ConnectAsync(CancellationToken stop)
    {
        var saved = _run.Options.Restart ? null : _run.State.Find(Server.Name);
        var continues = await _link.TryContinueAsync(saved?.ReplicationId ?? "?", saved?.Offset ?? 0, stop);
        if (saved is not null && !continues)
            throw _link.CannotContinue();
        // The saved position must not outlive the snapshot that it refers to.
        if (saved is null && _run.State.Find(Server.Name) is { IsCopied: false })
            await _run.State.SaveAsync(Server.Name, new SourcePosition());
        if (saved is null)
            await _link.DownloadAsync(SnapshotPath, _run.Progress.Add, stop);
        _position = saved ?? new SourcePosition { ReplicationId = _link.ReplicationId, Offset = _link.AppliedOffset };
        _receiving = Task.Run(() => _link.ReceiveAsync(_disposed.Token), CancellationToken.None);
        _uncertainOffset = _position.IsCopied ? await Server.OffsetAsync(stop) : 0;
        if (_position.IsCopied)
            return;
        Snapshot = new RdbFile(File.OpenRead(SnapshotPath), $"the snapshot of {Server.Address}");
        Snapshot.Verify();
    }

    public Task SaveAsync() => _run.State.SaveAsync(Server.Name, _position);

    public async Task CopyAsync(CancellationToken stop)
    {
        if (Snapshot is not { } snapshot)
            return;
        await _run.CopyAsync(snapshot, Server.Name, _position, stop);
        _position = _position with { IsCopied = true, Database = snapshot.StreamDatabase };
        await SaveAsync();
        snapshot.Dispose();
        Snapshot = null;
        File.Delete(SnapshotPath);
    }

    /// <summary>Applies changes up to the source's current offset, or until it is stopped with --follow.</summary>
    public async Task FollowAsync(CancellationToken stop)
    {
        var until = _run.Options.Follow ? long.MaxValue : await Server.OffsetAsync(stop);
        var (buffer, unparsed, offset) = (new byte[ReadBytes], Memory<byte>.Empty, _position.Offset);
        for (var saved = Stopwatch.StartNew(); _position.Offset < until;)
        {
            unparsed.CopyTo(buffer);
            var count = await _spool.ReadAsync(buffer.AsMemory(unparsed.Length), stop);
            (unparsed, offset) = (buffer.AsMemory(0, unparsed.Length + count), offset + count);
            var next = _position;
            for (; TryParse(ref unparsed); _command.Clear())
                next = await TakeAsync(next with { Offset = offset - unparsed.Length }, stop);
            foreach (var applier in _appliers.Values)
                await applier.ApplyAsync(stop);
            (_position, _link.AppliedOffset) = (next with { ReplicationId = _link.ReplicationId }, next.Offset);
            if (saved.Elapsed.TotalSeconds < 1)
                continue;
            await SaveAsync();
            saved.Restart();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync();
        await _receiving;
        foreach (var part in (IDisposable?[])[_link, _spool, _disposed, Snapshot, Server])
            part?.Dispose();
        if (_position.IsCopied)
            await SaveAsync();
        if (_run.State.Find(Server.Name) is not { IsCopied: false })
            File.Delete(SnapshotPath);
    }

    private bool TryParse(ref Memory<byte> unparsed)
    {
        ReadOnlySpan<byte> rest = unparsed.Span;
        var result = _parser.Read(ref rest, _command);
        unparsed = unparsed[^rest.Length..];
        return result is RespReadResult.Request or RespReadResult.NeedMore ? result == RespReadResult.Request
            : throw new BackupException($"the source {Server.Address} sent an invalid command: {_parser.ErrorText}");
    }

    private async ValueTask<SourcePosition> TakeAsync(SourcePosition at, CancellationToken stop)
    {
        var name = Encoding.ASCII.GetString(_command[0]).ToUpperInvariant();
        switch (name)
        {
            case "PING" or "REPLCONF" or "MULTI" or "EXEC" or "PUBLISH" or "SPUBLISH" or "SCRIPT":
                return at;
            case "SELECT" when ulong.TryParse(_command[_command.Count - 1], out var database):
                return at with { Database = database };
            case "SWAPDB" or "RESTORE-ASKING" or "TRIMSLOTS" or "CLUSTER":
                throw new BackupException($"the source {Server.Address} is swapping databases or moving slots "
                    + $"({name}), which an import cannot follow; run it again with --restart afterwards");
            case "EVAL" or "EVALSHA":
                throw SourceScripts.CannotFollow(Server);
            case "FLUSHALL":
                _appliers.Clear();
                await _run.DeleteAsync(Server.Holds, stop);
                break;
            case "FLUSHDB":
                _appliers.Remove(at.Database);
                if (await _run.ImportsAsync(at.Database, stop))
                    await (await _run.TargetOfAsync(at.Database, stop)).DeleteAsync(Server.Holds, stop);
                break;
            case "FUNCTION":
                await CopyFunctionsAsync(stop);
                break;
            default:
                await AddAsync(at.Database, name, at.Offset, stop);
                if (ReplicatedCommand.DestinationOf(name, _command.List) is { } other && other != at.Database)
                    await AddAsync(other, name, at.Offset, stop);
                break;
        }
        CommandCount++;
        return at;
    }

    /// <summary>MOVE and COPY are never replayed, so the databases do not depend on each other.</summary>
    private async ValueTask AddAsync(ulong database, string name, long offset, CancellationToken stop)
    {
        if (!_appliers.TryGetValue(database, out var applier) && await _run.ImportsAsync(database, stop))
        {
            var target = await _run.TargetOfAsync(database, stop);
            _appliers[database] = applier = new ChangeApplier(_run, Server, database, target, _uncertainOffset);
        }
        if (applier is not null)
            applier.Pending.AddRange(ReplicatedCommand.Of(name, _command.List, offset));
        else if (name is not ("MOVE" or "COPY") || _run.Options.Database is null)
            _run.Skip($"keys {_run.DescribeExcluded(database)}");
    }

    private async Task CopyFunctionsAsync(CancellationToken stop)
    {
        using var source = await SourceConnection.OpenAsync(Server.Address, Server.Access, stop);
        var libraries = ImportedLibraries.OfDump(await source.CallAsync(["FUNCTION", "DUMP"], stop));
        libraries.Problems.ForEach(_run.Skip);
        await _run.Target.Cluster.ExecuteAnywhereAsync(["FUNCTION", "FLUSH"], stop);
        await _run.Target.LoadAsync(libraries, stop);
    }
}
