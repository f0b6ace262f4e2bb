using System.Diagnostics;
using System.Runtime.CompilerServices;
using ShardStore.Engine;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>The load that this node's clients cause, by slot and by key. Each loop counts in memory of its own, so
/// the loops do not contend with each other.</summary>
public sealed class KeyTraffic(IClock clock)
{
    private readonly LoopTraffic?[] _loops = new LoopTraffic?[NodeOptions.LoopsMax];
    private readonly float[] _taken = new float[ShardMap.SlotCount];

    /// <summary>The totals since the node started or since CONFIG RESETSTAT. Any thread.</summary>
    public SlotTraffic OfSlot(int slot)
    {
        var (ticks, bytesIn, bytesOut) = (0L, 0L, 0L);
        foreach (var loop in _loops)
        {
            if (loop?.Slots[slot] is { } each)
                (ticks, bytesIn, bytesOut) = (ticks + each.CpuTicks, bytesIn + each.BytesIn, bytesOut + each.BytesOut);
        }
        return new SlotTraffic((long)(ticks * (1e6 / Stopwatch.Frequency)), bytesIn, bytesOut);
    }

    /// <summary>Any thread.</summary>
    public IReadOnlyList<HotKey> HotKeys(int countMax)
    {
        var counts = new HotKeyCounts();
        foreach (var loop in _loops)
            loop?.Keys.AddTo(counts, clock.MonotonicMicros);
        return counts.Hottest(countMax);
    }

    /// <summary>Starts to load a slot's counters into the processor's cache, so that this overlaps with the lookup of
    /// the key. A prefetch never faults, so the arrays need not be pinned.</summary>
    internal unsafe void Prefetch(int slot)
    {
        var index = EventLoop.CurrentIndex;
        if (slot < 0 || index < 0 || _loops[index] is not { } loop)
            return;
        CpuCache.Prefetch(Unsafe.AsPointer(ref loop.Requests[slot]));
        // The first and the last counter may be in different cache lines.
        CpuCache.Prefetch(Unsafe.AsPointer(ref loop.Slots[slot].CpuTicks));
        CpuCache.Prefetch(Unsafe.AsPointer(ref loop.Slots[slot].BytesOut));
    }

    /// <summary>Called on the connection's loop for a request that was answered without an error.</summary>
    internal void Add(ClientRequest request, long nowMicros)
    {
        var loop = _loops[EventLoop.CurrentIndex] ??= new LoopTraffic();
        loop.Keys.Add(request, nowMicros);
        if (request.Slot < 0)
        {
            // A shard that is only used by transactions must also be split where its load is.
            if (request.Spec is TransactionStep { Kind: StepKind.Fetch })
            {
                for (var i = TransactionStep.FirstKey; i < request.Arguments.Count; i++)
                    loop.Requests[HashSlot.Of(request.Arguments[i])]++;
            }
            return;
        }
        ref var slot = ref loop.Slots[request.Slot];
        loop.Requests[request.Slot]++;
        slot.CpuTicks += request.CpuTicks;
        slot.BytesIn += EncodedBytes(request.Arguments.List);
        slot.BytesOut += request.Reply.Length;
    }

    /// <summary>The requests for each slot since the last call; empty if there were none. One thread at a time.
    /// </summary>
    public ReadOnlySpan<float> TakeRequests()
    {
        var isAny = false;
        foreach (var loop in _loops)
        {
            if (loop is null || loop.Requests.AsSpan().SequenceEqual(loop.Taken))
                continue;
            if (!isAny)
                Array.Clear(_taken);
            isAny = true;
            for (var slot = 0; slot < _taken.Length; slot++)
            {
                var requests = loop.Requests[slot];
                _taken[slot] += requests - loop.Taken[slot];
                loop.Taken[slot] = requests;
            }
        }
        return isAny ? _taken : [];
    }

    internal void Reset()
    {
        foreach (var loop in _loops)
            Array.Clear(loop?.Slots ?? []);
    }

    /// <summary>The size of a command as an array of bulk strings.</summary>
    private static long EncodedBytes(ArgumentList arguments)
    {
        long bytes = LineBytes(arguments.Count) + arguments.Bytes.Length;
        for (var i = 0; i < arguments.Count; i++)
            bytes += LineBytes(arguments.LengthOf(i)) + "\r\n".Length;
        return bytes;
    }

    private static int LineBytes(int number)
    {
        var bytes = "$0\r\n".Length;
        for (; number >= 10; number /= 10)
            bytes++;
        return bytes;
    }

    private sealed class LoopTraffic
    {
        public (long CpuTicks, long BytesIn, long BytesOut)[] Slots { get; } =
            new (long, long, long)[ShardMap.SlotCount];

        /// <summary>These counters wrap around, and only their differences are used.</summary>
        public uint[] Requests { get; } = new uint[ShardMap.SlotCount];

        public uint[] Taken { get; } = new uint[ShardMap.SlotCount];

        public HotKeySampler Keys { get; } = new(Random.Shared.Next());
    }
}

public readonly record struct SlotTraffic(long CpuMicros, long BytesIn, long BytesOut);
