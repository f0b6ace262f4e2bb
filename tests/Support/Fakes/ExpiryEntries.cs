using System.Buffers;
using ShardStore.Engine;

namespace ShardStore.Tests.Fakes;

internal static class ExpiryEntries
{
    /// <summary>Writes the entry that a leader would propose. False if nothing has expired.</summary>
    public static bool TryEncodeExpiry(
        this ShardStateMachine leader, long nowMs, int keysMax, IBufferWriter<byte> into)
    {
        var keys = new ExpiredKeys(leader, leader.TimeAt(nowMs), keysMax);
        if (keys.Count > 0)
            keys.Encode(into);
        return keys.Count > 0;
    }
}
