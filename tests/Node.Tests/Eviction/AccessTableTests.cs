using System.Text;
using ShardStore.Node.Coordination.Eviction;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Tests.Eviction;

public sealed class AccessTableTests
{
    [Fact]
    public void The_idle_time_of_a_forgotten_key_is_a_lower_bound()
    {
        const int keyCount = 200_000;
        var table = new AccessTable(new MemoryLimit()) { NowMs = 1 };
        table.KeepRecentOnly();
        for (var i = 0; i < keyCount; i++, table.NowMs++)
        {
            table.Touch(0, KeyOf(i));
            if (i % 3 == 0)
                table.Forget(0, KeyOf(i));
        }

        // About eight of the deletions hit the entry of another key with the same hash.
        var tooLong = Enumerable.Range(0, keyCount).Where(i => table.IdleMsAtLeast(0, KeyOf(i)) > keyCount - i);
        Assert.InRange(tooLong.Count(i => i % 3 != 0), 0, 10);
        Assert.InRange(table.IdleMsAtLeast(0, KeyOf(1)), 10_000, keyCount);
        table.NoteUnseenKeys();
        Assert.Equal(0, table.IdleMsAtLeast(0, KeyOf(1)));

        static byte[] KeyOf(int number) => Encoding.ASCII.GetBytes($"k{number}");
    }
}
