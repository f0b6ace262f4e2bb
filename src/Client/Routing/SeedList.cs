using System.Net;
using ShardStore.Client.Connections;
using ShardStore.Discovery;

namespace ShardStore.Client.Routing;

/// <summary>Whom to ask for the cluster's map beside the nodes that are on it. Names and other sources are looked up
/// before the first contact, and again when nobody answers.</summary>
internal sealed class SeedList
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly IReadOnlyList<string> _endpoints;

    /// <summary>Of each endpoint; where a look-up fails, those of the last one stay.</summary>
    private readonly NodeAddress[][] _found;
    private readonly bool _mayChange;
    private readonly Lock _gate = new();
    private NodeAddress[] _known;
    private Exception _problem = new IOException("no address is known");
    private Task _lookingUp = Task.CompletedTask;
    private long _nextMs;

    internal SeedList(IReadOnlyList<string> endpoints)
    {
        _endpoints = endpoints;
        _found = [.. endpoints.Select(text => AddressSource.Parse(text) is null
            ? new[] { NodeAddress.Parse(text) }
            : [])];
        _known = [.. _found.SelectMany(addresses => addresses).Distinct()];
        _mayChange = _found.Any(addresses => addresses is not [{ IsNumeric: true }]);
    }

    /// <exception cref="ArgumentException">It is neither an address nor a source of some.</exception>
    internal static void Check(string endpoint)
    {
        if (AddressSource.Parse(endpoint) is not null)
            return;
        if (AddressSource.IsMeant(endpoint))
        {
            throw new ArgumentException(
                $"endpoint '{Credentials.Hide(endpoint)}' is invalid; it must be {AddressSource.Forms}");
        }
        NodeAddress.Parse(endpoint);
    }

    internal IReadOnlyList<NodeAddress> Known => Volatile.Read(ref _known);

    /// <summary>Why the last look-up that failed did.</summary>
    internal Exception Problem => Volatile.Read(ref _problem);

    /// <summary>One look-up at a time for all who ask, and at most one a second. The task never fails.</summary>
    internal Task LookUpAsync(CancellationToken stop)
    {
        if (!_mayChange)
            return Task.CompletedTask;
        lock (_gate)
        {
            if (_lookingUp.IsCompleted && Environment.TickCount64 >= _nextMs)
            {
                _nextMs = Environment.TickCount64 + (long)s_pause.TotalMilliseconds;
                _lookingUp = OwnFlow.Start(() => LookUpAllAsync(stop));
            }
            return _lookingUp;
        }
    }

    public override string ToString() => Known.Count > 0 ? string.Join(", ", Known) : string.Join(", ", _endpoints);

    private async Task LookUpAllAsync(CancellationToken stop)
    {
        await Task.WhenAll(Enumerable.Range(0, _endpoints.Count).Select(index => LookUpAsync(index, stop)))
            .ConfigureAwait(false);
        Volatile.Write(ref _known, [.. _found.SelectMany(addresses => addresses).Distinct()]);
    }

    private async Task LookUpAsync(int index, CancellationToken stop)
    {
        try
        {
            _found[index] = AddressSource.Parse(_endpoints[index]) is { } source
                ? await ReadAsync(source, stop).ConfigureAwait(false)
                : await ReadAsync(NodeAddress.Parse(_endpoints[index]), stop).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            Volatile.Write(ref _problem, failure);
        }
    }

    /// <summary>A name may stand for several nodes. Dialled by it, only the first that takes a connection would be
    /// asked. Addresses of this machine are one node all the same.</summary>
    private static async Task<NodeAddress[]> ReadAsync(NodeAddress named, CancellationToken stop)
    {
        if (named.IsNumeric)
            return [named];
        var found = await ReadAsync(AddressSource.OfHost(named.Host, named.Port), stop).ConfigureAwait(false);
        return found.Length == 1 || found.All(address => IPAddress.IsLoopback(IPAddress.Parse(address.Host)))
            ? [named]
            : found;
    }

    private static async Task<NodeAddress[]> ReadAsync(AddressSource source, CancellationToken stop) =>
        [.. (await source.ReadAsync(stop).ConfigureAwait(false))
            .Select(address => new NodeAddress(address.Host, address.Port) { CommonName = source.CommonName })];
}
