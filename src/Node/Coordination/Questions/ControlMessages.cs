using System.Text.Json.Serialization;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Coordination.Questions;

/// <summary>The wire format of all requests, as JSON on the bulk channel. Only the definition of a
/// <see cref="Question{TRequest,TReply}"/> knows what the fields mean for it.</summary>
public sealed record ControlRequest
{
    [JsonRequired]
    public ulong Id { get; init; }

    [JsonRequired]
    public ControlKind Kind { get; init; }

    public int Shard { get; init; }
    public ulong Replica { get; init; }
    public ulong Index { get; init; }
    public ulong AddLearner { get; init; }
    public ulong AddVoter { get; init; }
    public ulong Remove { get; init; }
    public MetaCommand? Command { get; init; }
    public byte[][] Arguments { get; init; } = [];
    public Engine.ShardRange[] Ranges { get; init; } = [];
}

/// <summary>The wire format of all replies.</summary>
public sealed record ControlReply
{
    [JsonRequired]
    public ulong Id { get; init; }

    [JsonRequired]
    public bool Ok { get; init; }

    public string Error { get; init; } = "";
    public MetaResult? Meta { get; init; }
    public ShardStatus? Status { get; init; }
    public Shards.Replication.CopyStatus? Copy { get; init; }
    public ulong Index { get; init; }
    public ulong Hash { get; init; }
    public byte[] Reply { get; init; } = [];

    /// <summary>The zone of the node, in an answer to <see cref="ControlKind.TellLevel"/>.</summary>
    public string? Zone { get; init; }

    /// <summary>In an answer to <see cref="ControlKind.TellLevel"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NodeRelease? Release { get; init; }

    /// <summary>The node could not be reached or did not answer in time, so the asker made this reply itself.</summary>
    [JsonIgnore]
    public bool IsUnanswered { get; init; }

    /// <summary>Not <see cref="Ok"/>, but it may have been done all the same.</summary>
    public bool MayBeDone { get; init; }

    public static ControlReply Failure(string error) => new() { Error = error };
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ControlRequest))]
[JsonSerializable(typeof(ControlReply))]
internal sealed partial class ControlJson : JsonSerializerContext;
