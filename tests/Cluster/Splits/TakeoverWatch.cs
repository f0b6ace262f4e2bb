using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests.Load;

namespace ShardStore.Cluster.Tests.Splits;

/// <summary>Finds the calls that were made while new shards took over. The slowest one is an upper bound for the pause
/// of the writes, whereas the slowest call of a whole split is often due to a pause of the machine.</summary>
internal sealed class TakeoverWatch(Latencies latencies)
{
    private readonly List<(string Stage, int Calls)> _polls = [];

    public void Note(ReshardView view) => _polls.Add((view.Stage, latencies.Count));

    /// <summary>Includes one more poll on each side, because the node that answers can lag behind the leader.</summary>
    public Latencies Calls()
    {
        var first = _polls.FindLastIndex(poll => poll.Stage == "Copying") - 1;
        var last = _polls.FindIndex(poll => poll.Stage is "Retiring" or "Done") + 1;
        return latencies.Slice((first < 0 ? 0 : _polls[first].Calls)..(last < _polls.Count ? _polls[last].Calls : ^0));
    }
}
