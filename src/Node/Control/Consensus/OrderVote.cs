using System.Buffers.Binary;
using DotNext.Net.Cluster;

namespace ShardStore.Node.Control.Consensus;

/// <summary>The term and the vote, in DotNext's format: a byte that is 1 if there is a vote, the member's id, and the
/// term as a little-endian i64. Thread-safe.</summary>
internal sealed class OrderVote(MirroredFile file)
{
    public static int FileBytes => TermOffset + sizeof(long);

    public long Term => BinaryPrimitives.ReadInt64LittleEndian(file.Content.Span[TermOffset..]);

    private static int TermOffset => 1 + ClusterMemberId.Size;

    public bool Allows(ClusterMemberId candidate) =>
        file.Content.Span is var bytes && (bytes[0] == 0 || new ClusterMemberId(bytes[1..]) == candidate);

    public Task VoteAsync(ClusterMemberId candidate) => file.ChangeAsync(bytes => WithVote(bytes, candidate));

    public Task SetTermAsync(long term, bool clearsVote) => file.ChangeAsync(bytes =>
    {
        if (clearsVote)
            bytes[0] = 0;
        return WithTerm(bytes, term);
    });

    /// <summary>Starts the next term with a vote for this node, and returns that term.</summary>
    public async Task<long> CampaignAsync(ClusterMemberId self)
    {
        var term = 0L;
        await file.ChangeAsync(bytes => WithTerm(WithVote(bytes, self), term = Term + 1)).ConfigureAwait(false);
        return term;
    }

    private static byte[] WithVote(byte[] bytes, ClusterMemberId candidate)
    {
        bytes[0] = 1;
        candidate.Format(bytes.AsSpan(1));
        return bytes;
    }

    private static byte[] WithTerm(byte[] bytes, long term)
    {
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(TermOffset), term);
        return bytes;
    }
}
