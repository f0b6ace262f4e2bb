using System.Collections.Concurrent;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>Counts the connections of each address that have not logged in. Any thread.</summary>
internal sealed class Strangers
{
    private readonly ConcurrentDictionary<string, int> _byAddress = new(StringComparer.Ordinal);

    public int CountOf(string address) => _byAddress.GetValueOrDefault(address);

    public void Enter(string address) => _byAddress.AddOrUpdate(address, 1, static (_, count) => count + 1);

    public void Leave(string address)
    {
        // Whoever brings it to nothing takes the address out, unless somebody came meanwhile.
        if (_byAddress.AddOrUpdate(address, 0, static (_, count) => count - 1) == 0)
            _byAddress.TryRemove(KeyValuePair.Create(address, 0));
    }
}
