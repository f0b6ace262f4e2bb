using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardStore.Engine;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Shards.Requests;

/// <summary>How a request ended. Only an answered request has a reply. The other outcomes become error text when they
/// leave the node, and all of them except <see cref="Unknown"/> mean that the request had no effect.</summary>
public class RequestOutcome
{
    /// <summary>The command was executed. Its reply may be an error such as WRONGTYPE.</summary>
    public static readonly RequestOutcome Answered = new("");

    /// <summary>It was not the turn of this attempt, so the node that forwarded it has to repeat it.</summary>
    public static readonly RequestOutcome Skipped = new("");

    public static readonly RequestOutcome CrossShard = new(RespErrorText.CrossSlot);

    public static readonly RequestOutcome Unavailable =
        new($"CLUSTERDOWN The shard of this slot has no reachable leader. {OutageAdvice.Text}");

    /// <summary>Clients recognize this error by Redis' own words.</summary>
    public static readonly RequestOutcome Loading = new Rejected("LOADING Redis is loading the dataset in memory");

    public static readonly RequestOutcome Overloaded =
        new("SHARDSTORE.OVERLOADED too many requests are waiting on this node; retry later");

    public static readonly RequestOutcome Unknown = new("SHARDSTORE.UNKNOWN the outcome of this write is unknown and "
        + "it may still be applied; read the key, or retry with SHARDSTORE.ONCE");

    internal const string StandaloneCrossShard = "CROSSSLOT Keys in request belong to different shards, so they cannot "
        + "be used atomically; give them the same hash tag, as in {user1}:a and {user1}:b";

    private readonly string _text;

    private RequestOutcome(string text) => _text = text;

    /// <summary>Another attempt would be wrong or useless.</summary>
    public bool IsFinal => this == Answered || this is Rejected;

    /// <summary>The request has timed out waiting for a leader or a lock.</summary>
    public bool IsTimeout =>
        this == Unknown || this == Unavailable || _text.StartsWith("TRYAGAIN", StringComparison.Ordinal);

    [return: NotNullIfNotNull(nameof(error))]
    public static implicit operator RequestOutcome?(string? error) => error is null ? null : new Rejected(error);

    public string ErrorText(bool isStandalone = false, bool isSecure = false) => this switch
    {
        NotLeader { Leader: var node, Slot: var slot } =>
            RespErrorText.Moved(slot, node.Host, isSecure ? node.TlsPort : node.Port),
        Replaced { Successors: var ranges } =>
            "REPLACED " + string.Join(' ', ranges.Select(range => $"{range.Id}:{range.FirstSlot}:{range.LastSlot}")),
        _ => this == CrossShard && isStandalone ? StandaloneCrossShard : _text,
    };

    /// <summary>The request is invalid, or the node refuses it.</summary>
    public sealed class Rejected(string error) : RequestOutcome(error.TrimStart('-'));

    public sealed class NotLeader(int slot, NodeEntry leader) : RequestOutcome("")
    {
        public int Slot => slot;

        public NodeEntry Leader => leader;
    }

    /// <summary>The request was for a whole shard, which a split or merge has replaced.</summary>
    public sealed class Replaced(ImmutableArray<ShardRange> successors) : RequestOutcome("")
    {
        public ImmutableArray<ShardRange> Successors => successors;
    }
}
