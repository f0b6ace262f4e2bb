using ShardStore.Raft;
using ShardStore.Storage;
using ShardStore.Storage.Background;
using ShardStore.Storage.Log;
using ShardStore.Storage.Space;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Takes one checkpoint into another generation's directory, opens it, proves its content hash, and only
/// then hands it to the group. Chunks are written in the background, all together that have come meanwhile.</summary>
public sealed class SnapshotReceiver
{
    private const int QueuedChunksMax = 64;

    /// <summary>Written before the sender hears of it: few, so that it never waits for a word.</summary>
    private const int ChunksAtOnceMax = 8;

    /// <summary>The content that is checked in one step, after which other background work gets its turn.</summary>
    private const long CheckedBytesMax = 1 << 20;

    private readonly ReplicaHost _host;
    private readonly ReplicaGroup _group;
    private readonly SnapshotOffer _offer;
    private readonly int _fromNode;
    private readonly uint _generation;
    private readonly string _directory;
    private readonly Queue<ArrivedChunk> _chunks = new();
    private readonly List<ArrivedChunk> _writing = [];
    private readonly BackgroundRunner _runner;
    private readonly DiskClaim _claim;
    private (int Chunks, long DiskBytes) _arrived;
    private long _writingBytes;
    private ISnapshotReceiver? _files;
    private int? _nextChunk;
    private long _verifiedBytes;
    private IKeyValueStore? _opened;
    private ContentCheck? _check;
    private StoreCatchUp? _catchUp;
    private SnapshotOutcome _failure = SnapshotOutcome.Failed;
    private bool _busy;
    private bool _closed;
    private bool _cleaned;
    private long _heardMicros;

    public SnapshotReceiver(ReplicaHost host, ReplicaGroup group, int fromNode, SnapshotOffer offer, DiskClaim claim)
    {
        _claim = claim;
        _host = host;
        _group = group;
        _fromNode = fromNode;
        _offer = offer;
        (_generation, var mayResume) = host.Snapshots.Directories.For(group, offer);
        _directory = group.Identity.DirectoryOf(_generation);
        _runner = new CopyAllowance(host, group, offer.Key.To).RunInBackground;
        _heardMicros = host.NowMicros;
        Run(() => OpenFiles(mayResume), OnWritten);
    }

    public SnapshotKey Key => _offer.Key;

    /// <summary>What the checkpoint holds.</summary>
    public LogIndex Index => new(_offer.State.AppliedIndex);

    public int FromNode => _fromNode;

    /// <summary>When the sender last said anything.</summary>
    public long HeardMicros => _heardMicros;

    public bool IsOver(long nowMicros) => _group.Stopped || nowMicros - _heardMicros > SnapshotSender.SilenceMicrosMax;

    public void OnChunk(ArrivedChunk chunk)
    {
        _heardMicros = _host.NowMicros;
        if (_chunks.Count >= QueuedChunksMax)
        {
            chunk.Message.Dispose();
            return;
        }
        _chunks.Enqueue(chunk);
        WriteNext();
    }

    /// <summary>The sender asks where this transfer stands. It is told at once, also in the middle of a write or
    /// while the store is opened, which takes long: a chunk too many is harmless, a sender that gives up is not.
    /// </summary>
    public void OnOfferedAgain()
    {
        _heardMicros = _host.NowMicros;
        if (_nextChunk is not null)
            Acknowledge();
    }

    /// <summary>Each tick: continues with a checkpoint that this replica had not reached yet.</summary>
    public void Tick()
    {
        if (!_busy && _catchUp is not null)
            CatchUp();
    }

    public void Close()
    {
        _closed = true;
        if (!_busy)
            Clean();
    }

    /// <summary>A restart during the verification leaves a complete store, for which nothing is received.</summary>
    private void OpenFiles(bool mayResume)
    {
        if (!mayResume)
            _host.Stores.Delete(_directory);
        if (!_host.Stores.Exists(_directory))
            _files = _host.Stores.Receive(_directory);
    }

    private void WriteNext()
    {
        if (_busy || _files is null)
            return;
        var next = _files.NextChunk;
        while (_writing.Count < ChunksAtOnceMax && _chunks.TryDequeue(out var chunk))
        {
            // One that was sent again is there already; one behind a gap will be sent again.
            if (chunk.Number == next + _writing.Count)
                _writing.Add(chunk);
            else
                chunk.Message.Dispose();
        }
        if (_writing.Count == 0)
            return;
        _writingBytes = _writing.Sum(chunk => (long)_files.DiskBytesOf(chunk.Bytes.Span));
        _arrived = (_arrived.Chunks + _writing.Count, _arrived.DiskBytes + _writingBytes);
        if (HasRoom())
        {
            Run(WriteChunks, OnWritten);
            return;
        }
        _host.Snapshots.Room.OnExhausted(_group, _offer, _arrived.Chunks, _arrived.DiskBytes);
        End(installed: false);
    }

    /// <summary>Other programs do not respect a claim, so the room of compaction is checked even for claimed bytes.
    /// </summary>
    private bool HasRoom() => _claim.TryCover(_writingBytes, CopyRoom.UseOf(_group, _offer))
        && _host.Space.HasRoomFor(0, DiskUse.Compaction);

    private void WriteChunks()
    {
        foreach (var chunk in _writing)
        {
            _files!.WriteChunk(chunk.Number, chunk.Bytes.Span);
            chunk.Message.Dispose();
        }
        _writing.Clear();
    }

    private void OnWritten()
    {
        _nextChunk = _files?.NextChunk ?? _offer.ChunkCount;
        _claim.OnWritten(_nextChunk == _offer.ChunkCount ? _claim.Bytes : _writingBytes);
        Acknowledge();
        if (_nextChunk == _offer.ChunkCount)
            Run(CompleteAndOpen, CheckPart);
        else
            WriteNext();
    }

    private void CompleteAndOpen()
    {
        _files?.Complete();
        _files?.Dispose();
        _opened = _host.Stores.Open(_directory, out var state);
        if (state?.AppliedIndex != _offer.State.AppliedIndex)
        {
            throw new StorageCorruptException(
                _directory, 0, $"a checkpoint at index {_offer.State.AppliedIndex}, found {state?.AppliedIndex}");
        }
        _check = new ContentCheck(_opened);
    }

    private void CheckPart() => Run(Check, OnChecked);

    private void Check()
    {
        if (!_check!.Advance(CheckedBytesMax))
            return;
        if (_check.Hash != _offer.ContentHash)
        {
            // Every page matched the sender's checksums, so every further copy of its store would fail too.
            if (_opened!.ContentHash == _offer.ContentHash)
                _failure = SnapshotOutcome.SourceCorrupt;
            throw new StorageCorruptException(
                _directory, 0, $"content hash {_offer.ContentHash:x} at index {Index}, found {_check.Hash:x}");
        }
        _check = null;
    }

    private void OnChecked()
    {
        _verifiedBytes = _check?.Bytes ?? _verifiedBytes;
        if (_check is null)
            Install();
        else
            CheckPart();
    }

    private void Install() => WhenFree(InstallNow);

    private void InstallNow()
    {
        var state = _offer.State;
        var point = new SnapshotPoint(
            new LogIndex(state.AppliedIndex), new Term(state.AppliedTerm),
            CheckedConfiguration.Decode(_directory, state.Configuration));
        if (_group.InstallSnapshot(point, _opened!, _generation, state.ClockMs))
            _opened = null;
        if (_host.Damage.IsSound(_group))
            End(installed: true);
        else
            Run(() => _catchUp = new StoreCatchUp(_group, _host.Log, _opened!, state), CatchUp);
    }

    /// <summary>The log here holds what the checkpoint ends with, so to the core it is no news; but the store is
    /// damaged and this one is whole. It is brought up to what is applied, most of it in the background, and put in
    /// place. </summary>
    private void CatchUp()
    {
        var applied = _group.Raft.AppliedIndex.Value;
        if (_group.Checkpoints.CutPosition > Index.Value)
            End(installed: false);
        else if (!_catchUp!.IsNear(applied))
            Run(() => _catchUp.Advance(applied), CatchUp);
        else if (applied >= _catchUp.Applied)
            WhenFree(() => Finish(_catchUp));
    }

    private void Finish(StoreCatchUp catchUp)
    {
        var applied = _group.Raft.AppliedIndex.Value;
        try
        {
            catchUp.Advance(applied);
        }
        catch (Exception failure) when (failure is IOException or StorageCorruptException)
        {
            _host.OnBackgroundFailure(_group, "bringing a received checkpoint up to date", failure);
            End(installed: false);
            return;
        }
        _group.ReplaceStore(_opened!, _generation, catchUp.ClockMs, Index);
        _opened = null;
        End(installed: true);
    }

    private void End(bool installed)
    {
        _catchUp = null;
        Reply(SnapshotMessages.Done(Key, installed ? SnapshotOutcome.Installed : _failure));
        _host.Snapshots.Forget(this);
    }

    private void Acknowledge() => Reply(SnapshotMessages.Progress(Key, _nextChunk!.Value, _verifiedBytes));

    private void Reply(byte[] bytes) => _host.Transport.SendBulk(_fromNode, SnapshotMessages.Channel, bytes);

    /// <summary>The group's store is not replaced while an entry is being applied to it elsewhere.</summary>
    private void WhenFree(Action then)
    {
        _busy = true;
        _group.Applier.WhenFree(() => OnRun(null, then));
    }

    private void Run(Action work, Action then)
    {
        _busy = true;
        _runner(work, failure => OnRun(failure, then));
    }

    private void OnRun(Exception? failure, Action then)
    {
        _busy = false;
        if (failure is not null)
        {
            _host.OnBackgroundFailure(_group, "receiving a checkpoint", failure);
            End(installed: false);
        }
        if (_closed)
            Clean();
        else if (_group.Stopped)
            _host.Snapshots.Forget(this);
        else
            then();
    }

    /// <summary>Leaves nothing behind that is not the group's own store by now.</summary>
    private void Clean()
    {
        if (_cleaned)
            return;
        _cleaned = true;
        _claim.Dispose();
        var files = _files;
        var unused = _opened;
        (_files, _opened) = (null, null);
        if (!_group.Stopped && _group.Identity.Generation == _generation)
            return;
        _host.Background.RunNow(
            WorkPriority.Upkeep,
            () =>
            {
                files?.Dispose();
                unused?.Dispose();
                _host.Stores.Delete(_directory);
            },
            failure => _host.NoteBackground(_group, "deleting an unusable checkpoint", failure));
    }
}

/// <summary>A chunk in the message that brought it.</summary>
public readonly record struct ArrivedChunk(int Number, ReadOnlyMemory<byte> Bytes, PooledBytes Message);

/// <summary>A membership as it was stored beside a checkpoint or in the log.</summary>
public static class CheckedConfiguration
{
    public static Configuration Decode(string where, ReadOnlySpan<byte> bytes) =>
        ConfigurationCodec.TryDecode(bytes, out var configuration) is { } problem
            ? throw new StorageCorruptException(where, 0, $"a valid membership: {problem}")
            : configuration;
}
