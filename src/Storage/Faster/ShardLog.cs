using System.Runtime.CompilerServices;
using FASTER.core;
using ShardStore.Storage.Checkpoints;
using Session = FASTER.core.ClientSession<FASTER.core.SpanByte, FASTER.core.SpanByte,
    FASTER.core.SpanByte, ShardStore.Storage.Faster.ReadSink, FASTER.core.Empty,
    ShardStore.Storage.Faster.KeyValueFunctions>;

namespace ShardStore.Storage.Faster;

/// <summary>One FASTER store with its one session and its files: stored keys to stored records. Used by one thread;
/// only <see cref="CompleteCheckpoint"/> and readers run elsewhere. A store has one such log at a time; clearing it
/// starts the next generation in a directory of its own.
/// <para>The calls of the session are not inlined. Each expands to over 10 KB of code, which the JIT compiler would
/// compile again for every caller, in a burst that exceeds a small container's quota.</para></summary>
internal sealed class ShardLog : IDisposable
{
    private static readonly TimeSpan s_versionShiftMax = TimeSpan.FromSeconds(30);
    private static readonly byte[] s_pad = new byte[60 << 10];
    private readonly FasterKV<SpanByte, SpanByte> _faster;
    private readonly LogDevice _device;
    private readonly CheckpointTokens _tokens = new();
    private readonly ReadSink _probe = new();
    private readonly Session _session;
    private readonly ResidentRecords _resident;
    private long _operations;
    private bool _isDisposed;

    private ShardLog(string directory, ulong generation, LogShape shape, StoreBudget budget)
    {
        Directory = directory;
        Generation = generation;
        Shape = shape;
        _device = new LogDevice(directory, shape.PageBytes, shape.Segments, budget);
        _faster = new FasterKV<SpanByte, SpanByte>(new FasterKVSettings<SpanByte, SpanByte>
        {
            LogDevice = _device,
            CheckpointManager = _tokens,
            IndexSize = LogDevice.Sector,
            PageSize = shape.PageBytes,
            SegmentSize = shape.SegmentBytes,
            MemorySize = shape.MemoryBytes,
            ConcurrencyControlMode = ConcurrencyControlMode.None,
        });
        Index = new HashIndex(shape.IndexBytes);
        Index.InstallIn(_faster);
        Expiries = new ExpiryIndex(shape.PageBytes);
        Pages = new LogPages(_faster, shape.PageBytes);
        _resident = new ResidentRecords(_faster.Log, Pages);
        Memory = new LogMemory(this, Pages, budget);
        _session = _faster.For(new KeyValueFunctions(_device)).NewSession<KeyValueFunctions>(
            sessionVariableLengthStructSettings: new() { valueLength = new NewLength() });
    }

    public string Directory { get; }
    public ulong Generation { get; }
    public LogShape Shape { get; private set; }
    public long BeginAddress => _faster.Log.BeginAddress;
    public long TailAddress => _faster.Log.TailAddress;
    public long ReadOnlyAddress => _faster.Log.SafeReadOnlyAddress;
    public long HeadAddress => _faster.Log.HeadAddress;
    public LogDevice Device => _device;
    public LogPages Pages { get; }
    public LogMemory Memory { get; }
    public LogReaders Readers { get; } = new();
    public ExpiryIndex Expiries { get; }
    public HashIndex Index { get; private set; }

    /// <summary>The larger index that is being built, if any.</summary>
    public HashIndex? NextIndex { get; set; }

    /// <summary>The reads and writes so far, including those of the open readers.</summary>
    public long Operations => _operations + Readers.Reads;

    public static ShardLog Create(string directory, ulong generation, LogShape shape, StoreBudget budget)
    {
        ShardLog log = new(directory, generation, shape, budget);
        log._device.UseCache(budget.Cache, () => log.HeadAddress);
        return log;
    }

    /// <summary>Rebuilds the indexes from the files and their hints. If the files are still arriving,
    /// <paramref name="await"/> returns once a segment is complete.</summary>
    public static ShardLog Recover(
        string directory, CheckpointManifest manifest, LogShape shape, StoreBudget budget, Action<int>? await = null)
    {
        ShardLog log = new(directory, manifest.Generation, shape, budget);
        try
        {
            CheckpointRecovery.Run(log, manifest, await);
            log._device.UseCache(budget.Cache, () => log.HeadAddress);
            return log;
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>Puts <see cref="NextIndex"/>, which must cover the whole log, in the place of the index.</summary>
    public void SwitchIndex()
    {
        HashIndex old = Index;
        (Index, NextIndex) = (NextIndex!, null);
        // A reader that finds the old index cleared must also find that it has been replaced.
        Interlocked.MemoryBarrier();
        Index.InstallIn(_faster);
        Shape = Shape with { IndexBytes = Index.TableBytes };
        old.Release();
        Memory.Count();
    }

    /// <summary>False when there is no such record. A record on disk is waited for.</summary>
    public bool TryFind(ReadOnlySpan<byte> storedKey, ReadSink sink)
    {
        _operations++;
        bool isFound = _resident.TryRead(Index.HeadOf(storedKey), storedKey, sink) || ReadInSession(storedKey, sink);
        ThrowIfDamaged(sink);
        return isFound;
    }

    /// <summary>Whether a record that is no tombstone is the current one of its key. The index alone usually tells,
    /// which saves a read if the record is on disk.</summary>
    public bool IsNewest(in RawRecord record)
    {
        if (Index.HeadOf(record.Key) == record.Address)
            return true;
        _probe.Begin(null);
        return TryFind(record.Key, _probe) && _probe.Address == record.Address;
    }

    /// <summary>Writes a record and leaves the header of the one it replaces in <paramref name="old"/>; false when
    /// there was none.</summary>
    public bool Replace(ReadOnlySpan<byte> storedKey, ReadOnlySpan<byte> stored, ReadSink old)
    {
        _device.ThrowIfFailed();
        var (tail, hash) = (TailAddress, HashIndex.HashOf(storedKey));
        if (!_resident.TryOverwrite(Index.HeadOf(hash), storedKey, stored, old))
        {
            Index.Mark(storedKey[0], hash);
            ReplaceInSession(storedKey, stored, old);
        }
        ThrowIfDamaged(old);
        if (RecordCodec.ExpiryOf(stored) is var expireAtMs and not 0)
            Expiries.Add(tail == TailAddress ? old.Address : Index.HeadOf(hash), expireAtMs);
        OnWritten();
        return old.Header.Format != 0;
    }

    /// <summary>Writes without reading the old record. A record with a TTL must not be in the mutable part of the log
    /// already.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public unsafe void Upsert(ReadOnlySpan<byte> storedKey, ReadOnlySpan<byte> stored)
    {
        _device.ThrowIfFailed();
        fixed (byte* pinnedKey = storedKey, pinnedValue = stored)
        {
            SpanByte key = new(storedKey.Length, (nint)pinnedKey);
            SpanByte value = new(stored.Length, (nint)pinnedValue);
            if (_session.Upsert(ref key, ref value).IsPending)
                _session.CompletePending(wait: true);
        }
        if (!StoredKey.IsPart(storedKey) && RecordCodec.ExpiryOf(stored) is var expireAtMs and not 0)
            Expiries.Add(Index.HeadOf(storedKey), expireAtMs);
        OnWritten();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    public unsafe void Delete(ReadOnlySpan<byte> storedKey)
    {
        _device.ThrowIfFailed();
        fixed (byte* pinned = storedKey)
        {
            SpanByte key = new(storedKey.Length, (nint)pinned);
            if (_session.Delete(ref key).IsPending)
                _session.CompletePending(wait: true);
        }
        OnWritten();
    }

    /// <summary>Appends a large record that holds nothing.</summary>
    public void Pad() => Upsert([StoredKey.Pad], s_pad);

    /// <summary>Gives up everything below an address. Files stay until a checkpoint no longer needs them.</summary>
    public void ShiftBegin(long address)
    {
        _faster.Log.ShiftBeginAddress(address, false, false);
        Expiries.DropBelow(address);
        Memory.Count();
    }

    /// <summary>Starts a checkpoint of exactly what is in the log now, and returns with the log's end fixed: the
    /// session does nothing until FASTER has moved to the next version and made the log read-only to its end. The
    /// end is padded to a sector first, so that no later write touches a sector of the checkpoint: FASTER marks old
    /// records in memory as superseded, and such a mark must not reach a sector that recovery will read.</summary>
    public Guid BeginCheckpoint(out long tailAddress)
    {
        PadToSector();
        tailAddress = TailAddress;
        _device.Checksums.BeginCheckpoint(tailAddress);
        if (!_faster.TryInitiateHybridLogCheckpoint(out Guid token, CheckpointType.FoldOver))
            throw new IOException($"{Directory}: FASTER refused to start a checkpoint while none is running");
        SpinDeadline deadline = new(s_versionShiftMax, Environment.TickCount64);
        SpinWait wait = default;
        while ((_faster.SystemState.Phase & ~Phase.INTERMEDIATE) is Phase.PREPARE or Phase.IN_PROGRESS)
        {
            _session.Refresh();
            wait.SpinOnce(sleep1Threshold: -1);
            if (deadline.HasPassed(Environment.TickCount64))
                throw new IOException($"{Directory}: a checkpoint's version shift did not end in {s_versionShiftMax}");
        }
        return token;
    }

    /// <summary>Waits in the background for FASTER's part of the checkpoint.</summary>
    public async Task<byte[]> CompleteCheckpoint(Guid token)
    {
        await _faster.CompleteCheckpointAsync().ConfigureAwait(false);
        return _tokens.Take(token)
            ?? throw new IOException($"{Directory}: FASTER ended checkpoint {token} without its metadata");
    }

    /// <summary>Makes the log durable up to the end of a checkpoint. FASTER does not wait for its page writes if the
    /// whole log was already read-only when the checkpoint began.</summary>
    public void SyncUntil(long tail)
    {
        SpinWait.SpinUntil(() => Pages.FlushedUntilAddress >= tail);
        _device.Sync();
    }

    public void FlushFullPages()
    {
        _device.WriteThrough();
        _faster.Log.ShiftReadOnlyAddress(TailAddress & -Shape.PageBytes, wait: false);
    }

    public void Dispose()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        Readers.CloseAll();
        _device.Drain();
        _session.Dispose();
        Pages.LeavePool();
        _faster.Dispose();
        _device.Drain();
        _device.Dispose();
        Memory.Dispose();
        Pages.ReleaseAll();
        Index.Release();
        NextIndex?.Release();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private unsafe bool ReadInSession(ReadOnlySpan<byte> storedKey, ReadSink sink)
    {
        fixed (byte* pinned = storedKey)
        {
            SpanByte key = new(storedKey.Length, (nint)pinned);
            SpanByte input = default;
            ReadSink output = sink;
            ReadOptions options = default;
            Status status = _session.Read(ref key, ref input, ref output, ref options, out _);
            if (status.IsPending)
            {
                _session.CompletePending(wait: true);
                status = sink.Status;
            }
            return status.Found;
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private unsafe void ReplaceInSession(ReadOnlySpan<byte> storedKey, ReadOnlySpan<byte> stored, ReadSink old)
    {
        fixed (byte* pinnedKey = storedKey, pinnedValue = stored)
        {
            SpanByte key = new(storedKey.Length, (nint)pinnedKey);
            SpanByte input = new(stored.Length, (nint)pinnedValue);
            ReadSink output = old;
            if (_session.RMW(ref key, ref input, ref output).IsPending)
                _session.CompletePending(wait: true);
        }
    }

    private void OnWritten()
    {
        _operations++;
        Memory.OnWritten();
    }

    private void ThrowIfDamaged(ReadSink sink)
    {
        _device.ThrowIfFailed();
        _device.ThrowIfReadWasCorrupt();
        if (sink.IsDamaged)
            throw new StorageCorruptException(Directory, sink.Address, "a record with a valid checksum");
    }

    /// <summary>A record is its 8-byte head, key and value, each with a 4-byte length and rounded up to 8: the pad
    /// takes 16 + value. One too long for its page starts the next one, so a second round may be needed.</summary>
    private void PadToSector()
    {
        const int overheadBytes = 8 + 8;
        const int smallestBytes = overheadBytes + 8;
        while (TailAddress % LogDevice.Sector is var over and not 0)
        {
            int gap = (int)(LogDevice.Sector - over);
            if (gap < smallestBytes)
                gap += (int)LogDevice.Sector;
            Upsert([StoredKey.Pad], s_pad.AsSpan(0, gap - overheadBytes - sizeof(int)));
        }
    }
}
