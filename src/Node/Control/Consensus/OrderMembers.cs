using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Net;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.Membership;

namespace ShardStore.Node.Control.Consensus;

/// <summary>Who votes, on disk: node numbers. DotNext names members by endpoints; where nodes really are is the
/// business of the transport. DotNext's own storage rereads its file for every change, and would replicate a flipped
/// bit. The format is the same: version i64, count i32, and an i32 for each node, all little-endian.</summary>
internal sealed class OrderMembers(MirroredFile file) : IClusterConfigurationStorage<EndPoint>
{
    private const string Host = "node";
    private const int HeaderBytes = sizeof(long) + sizeof(int);

    /// <summary>Subscribers must see the changes in order.</summary>
    private readonly SemaphoreSlim _saving = new(1, 1);

    public event Func<IClusterConfiguration<EndPoint>, CancellationToken, ValueTask>? ConfigurationChanged;

    /// <summary>The index of the entry that set the voters, or 0 for the initial ones.</summary>
    public long Version => Read().Version;

    public IReadOnlySet<EndPoint> Voters => Read().Voters.Members;

    public bool IsWellFormed => file.Content.Span is var bytes && (bytes.IsEmpty || (bytes.Length >= HeaderBytes
        && bytes.Length - HeaderBytes == 4L * BinaryPrimitives.ReadInt32LittleEndian(bytes[sizeof(long)..])));

    public static EndPoint EndPointOf(int node) => new DnsEndPoint(Host, node);

    public static int NodeOf(EndPoint endPoint) => ((DnsEndPoint)endPoint).Port;

    public ValueTask<IClusterConfiguration<EndPoint>> LoadConfigurationAsync(CancellationToken token = default) =>
        new(Read().Voters);

    ValueTask<(IDataTransferObject Configuration, long Version)> IClusterConfigurationStorage.LoadConfigurationAsync(
        CancellationToken token) => new(Read());

    public async ValueTask<bool> SaveConfigurationAsync<TConfiguration>(
        TConfiguration configuration, long configurationVersion, CancellationToken token = default)
        where TConfiguration : IDataTransferObject
    {
        var voters = await configuration.ToByteArrayAsync(token: token).ConfigureAwait(false);
        byte[] bytes = [.. new byte[sizeof(long)], .. voters];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, configurationVersion);
        await _saving.WaitAsync(token).ConfigureAwait(false);
        try
        {
            if (!file.Content.IsEmpty && configurationVersion <= Version)
                return false;
            await file.ChangeAsync(_ => bytes).ConfigureAwait(false);
            foreach (var subscriber in Delegate.EnumerateInvocationList(ConfigurationChanged))
                await subscriber(Read().Voters, token).ConfigureAwait(false);
            return true;
        }
        finally
        {
            _saving.Release();
        }
    }

    public void Dispose() => _saving.Dispose();

    private (VoterSet Voters, long Version) Read()
    {
        var bytes = file.Content.Span;
        var voters = ImmutableHashSet<EndPoint>.Empty;
        for (var at = HeaderBytes; at < bytes.Length; at += sizeof(int))
            voters = voters.Add(EndPointOf(BinaryPrimitives.ReadInt32LittleEndian(bytes[at..])));
        return (new VoterSet(voters), bytes.IsEmpty ? 0 : BinaryPrimitives.ReadInt64LittleEndian(bytes));
    }

    /// <summary>DotNext recognizes a change without effect by getting the same instance back.</summary>
    private sealed class VoterSet(ImmutableHashSet<EndPoint> voters) : IClusterConfiguration<EndPoint>
    {
        public IReadOnlySet<EndPoint> Members => voters;

        public bool IsReusable => true;

        public long? Length => (1 + voters.Count) * sizeof(int);

        public IClusterConfiguration<EndPoint> Add(EndPoint address) =>
            voters.Contains(address) ? this : new VoterSet(voters.Add(address));

        public IClusterConfiguration<EndPoint> Remove(EndPoint address) =>
            voters.Contains(address) ? new VoterSet(voters.Remove(address)) : this;

        public ValueTask WriteToAsync<TWriter>(TWriter writer, CancellationToken token)
            where TWriter : IAsyncBinaryWriter
        {
            var bytes = new byte[Length!.Value];
            foreach (var (place, number) in voters.Select(NodeOf).Order().Prepend(voters.Count).Index())
                BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(place * sizeof(int)), number);
            return writer.Invoke(bytes, token);
        }
    }
}
