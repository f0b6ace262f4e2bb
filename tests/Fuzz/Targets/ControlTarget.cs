using System.Text.Json;
using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Fuzz.Targets;

/// <summary>Questions and answers between the nodes' control planes.</summary>
internal sealed class ControlTarget : IFuzzTarget
{
    public string Name => "control";

    public IReadOnlyList<byte[]> Corpus { get; } =
    [
        Of(new StartMigration(MoveKind.ReplicaMove, 3, 1, 2, "why", 50)),
        Of(new AdvanceMigration(1, MigrationStage.Planned, MigrationStage.Seeding, 10, 20, "")),
        Of(new SetPolicy("{}")), Of(new ReportLeaders([new LeaderReport(1, 2, 3)])),
        JsonSerializer.SerializeToUtf8Bytes(
            new ControlReply { Id = 4, Ok = false, Error = "no", Meta = MetaResult.Refused("no") },
            ControlJson.Default.ControlReply),
    ];

    public void Seal(byte[] input)
    {
        // No checksum: frames have theirs.
    }

    public bool Read(byte[] input)
    {
        var request = QuestionExchange.Read(input, ControlJson.Default.ControlRequest);
        var reply = QuestionExchange.Read(input, ControlJson.Default.ControlReply);
        return request is not null || reply is not null;
    }

    public bool IsRefusal(Exception error) => false;

    private static byte[] Of(MetaCommand command) => JsonSerializer.SerializeToUtf8Bytes(
        new ControlRequest { Id = 4, Kind = ControlKind.ProposeMeta, Command = command },
        ControlJson.Default.ControlRequest);
}
