using System.Numerics;
using System.Runtime.InteropServices;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>A limit on memory that stays in use for as long as the clients like. When it is reached, a connection that
/// needs more gets it from a much larger one, which is closed, and is refused if there is none. Clients that keep as
/// much as they can therefore cannot starve the modest ones. Thread-safe.</summary>
/// <param name="bytesMax">The limit.</param>
/// <param name="rankMargin">By how many powers of two a connection must be larger to be closed for another.</param>
/// <param name="onEvicted">Is called for each connection that is closed.</param>
internal sealed class ClientBudget(long bytesMax, int rankMargin, Action onEvicted)
{
    private readonly Lock _gate = new();

    // By the binary logarithm of their weight, so that finding a large one does not depend on their number.
    private readonly HashSet<ClientCharge>?[] _ranks = new HashSet<ClientCharge>?[64];
    private readonly Dictionary<byte[], int> _sharedMessages = [];
    private long _bytes;

    // What connections that have been closed will return once their loops have seen that.
    private long _evictedBytes;

    public long BytesMax => bytesMax;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Connections should no longer keep memory merely for reuse.</summary>
    public bool IsTight => Bytes > bytesMax / 4;

    /// <summary>Adds or removes a holder of a message, which is charged once however many have it.</summary>
    public void CountShared(byte[] message, int change)
    {
        lock (_gate)
        {
            ref var holders = ref CollectionsMarshal.GetValueRefOrAddDefault(_sharedMessages, message, out var isKnown);
            _bytes += isKnown ? 0 : message.Length;
            if ((holders += change) > 0)
                return;
            _sharedMessages.Remove(message);
            _bytes -= message.Length;
        }
    }

    /// <summary>Shrinking always succeeds.</summary>
    public bool TryResize(ClientCharge charge, long bytes, long weight)
    {
        ClientCharge? evicted = null;
        lock (_gate)
        {
            var grows = bytes > charge.Bytes || weight > charge.Weight;
            if (grows && charge.IsEnding)
                return false;
            if (grows && _bytes - _evictedBytes + bytes - charge.Bytes > bytesMax)
            {
                if ((evicted = FindLarger(weight, charge)) is null)
                    return false;
                Rank(evicted, isAdded: false);
                evicted.IsEnding = true;
                Rank(evicted, isAdded: true);
            }
            Rank(charge, isAdded: false);
            _bytes += bytes - charge.Bytes;
            (charge.Bytes, charge.Weight) = (bytes, weight);
            Rank(charge, isAdded: true);
        }
        if (evicted?.Session.TryKill() == true)
            onEvicted();
        return true;
    }

    /// <summary>Returns all of a charge, and refuses it from now on.</summary>
    public void Close(ClientCharge charge)
    {
        lock (_gate)
        {
            Rank(charge, isAdded: false);
            _bytes -= charge.Bytes;
            (charge.Bytes, charge.Weight, charge.IsEnding) = (0, 0, true);
        }
    }

    private ClientCharge? FindLarger(long weight, ClientCharge asking)
    {
        for (var rank = _ranks.Length - 1; rank >= BitOperations.Log2((ulong)weight) + rankMargin; rank--)
        {
            if (_ranks[rank]?.FirstOrDefault(each => !each.Session.IsNoEvict && each != asking) is { } larger)
                return larger;
        }
        return null;
    }

    private void Rank(ClientCharge charge, bool isAdded)
    {
        if (charge.IsEnding)
            _evictedBytes += isAdded ? charge.Weight : -charge.Weight;
        else if (charge.Weight > 0 && isAdded)
            (_ranks[BitOperations.Log2((ulong)charge.Weight)] ??= []).Add(charge);
        else if (charge.Weight > 0)
            _ranks[BitOperations.Log2((ulong)charge.Weight)]!.Remove(charge);
    }
}
