using System.Text;
using System.Text.Json.Serialization;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;
using ShardStore.Resp;

namespace ShardStore.Node.Coordination.Changes;

/// <summary>What one shard still has to send to the streams of a definition.</summary>
public sealed record ShardBacklog(long Definition)
{
    public ShardRange Range { get; init; }

    /// <summary>All its slots are captured, and the streams have heard of them.</summary>
    public bool IsConnected { get; init; }

    public long Bytes { get; init; }
    public long DelayMs { get; init; }
    public string? Problem { get; init; }
}

internal sealed record ChangeReport(List<ShardBacklog> Backlogs, List<DestinationState> Destinations);

/// <summary>A change stream, as far as the leaders of the shards have answered.</summary>
/// <param name="Definition">What it captures.</param>
/// <param name="Backlogs">An old and a new leader may both have reported a shard.</param>
/// <param name="Partitions">Null for one whose shard has no leader that answers.</param>
public sealed record ChangeStreamState(
    ChangeDefinition Definition, IReadOnlyList<ShardBacklog> Backlogs, IReadOnlyList<DestinationState?> Partitions)
{
    public int CountConnectedSlots()
    {
        var slots = new bool[HashSlot.Count];
        foreach (var (_, first, last) in Backlogs.Where(each => each.IsConnected).Select(each => each.Range))
            Array.Fill(slots, true, first, last - first + 1);
        return slots.Count(isConnected => isConnected);
    }
}

/// <summary>Asks all nodes about the change streams. The controller does so regularly, for its metrics and alerts,
/// and to forget the deleted streams whose keys are gone. Owned by the first loop.</summary>
internal sealed class ChangeSurvey
{
    private const long PeriodMicros = 2_000_000;
    private const int TimeoutSeconds = 2;

    private static readonly Question<ChangeDefinition[], ChangeReport> s_report =
        Formats.Json<ChangeDefinition[], ChangeReport>(ControlKind.ReportChanges, () => ChangeJson.Default);

    private readonly ReplicaHosts _hosts;
    private readonly MetadataAccess _access;
    private readonly IReadOnlyList<LoopRelays> _relays;
    private long _nextMicros;

    public ChangeSurvey(ReplicaHosts hosts, MetadataAccess access, IReadOnlyList<LoopRelays> relays)
    {
        (_hosts, _access, _relays) = (hosts, access, relays);
        access.Questions.Serve(s_report, Report);
    }

    /// <summary>Is empty unless this node is the controller. Any thread.</summary>
    public IReadOnlyList<ChangeStreamState> Latest { get; private set; } = [];

    public void Tick(long nowMicros)
    {
        if (nowMicros < _nextMicros)
            return;
        if (!_access.Meta.IsLeader || _access.Meta.State.Cluster?.Changes is not { } catalog
            || catalog is { Definitions: [], Retired: null })
        {
            Latest = [];
            return;
        }
        _nextMicros = long.MaxValue;
        Ask([.. catalog.WithRetired()], states =>
        {
            (Latest, _nextMicros) = (states[..catalog.Definitions.Count], _hosts.First.NowMicros + PeriodMicros);
            foreach (var retired in states[catalog.Definitions.Count..].Where(state => state.Partitions.All(IsGone)))
                _access.Meta.Propose(new DeleteChangeStream(retired.Definition.Id), static _ => { });
        });
    }

    /// <summary>The definitions need not be in the catalog.</summary>
    public void Ask(ChangeDefinition[] definitions, Action<ChangeStreamState[]> done)
    {
        var nodes = _access.Meta.State.Nodes.Keys.Where(node => !_access.Routing.IsDown(node));
        _access.Questions.Gather(nodes, s_report, definitions, answers =>
        {
            ChangeReport[] reports = [.. answers.Select(each => each.Answer.Value).OfType<ChangeReport>()];
            var backlogs = reports.SelectMany(report => report.Backlogs).ToLookup(backlog => backlog.Definition);
            var destinations = reports.SelectMany(report => report.Destinations)
                .ToLookup(state => (state.Definition, state.Partition));
            done(Array.ConvertAll(definitions, definition => new ChangeStreamState(
                definition, [.. backlogs[definition.Id]], [.. Enumerable.Range(0, definition.Partitions)
                    .Select(partition => destinations[(definition.Id, partition)]
                        .MaxBy(state => state.LastSequence))])));
        }, TimeoutSeconds);
    }

    /// <summary>A shard that has not installed the retired definition yet may still create the key again.</summary>
    private static bool IsGone(DestinationState? key) =>
        key is { IsDefined: true } and ({ Bytes: 0 } or { IsOccupied: true });

    private void Report(ChangeDefinition[] definitions, Action<Answer<ChangeReport>> done)
    {
        var destinations = definitions.SelectMany(definition => Enumerable.Range(0, definition.Partitions).Select(
            partition => new Destination(
                definition, partition, HashSlot.Of(Encoding.UTF8.GetBytes(definition.DestinationOf(partition))))))
                .ToArray();
        var (report, left) = (new ChangeReport([], []), _hosts.All.Length);
        foreach (var host in _hosts.All)
        {
            _hosts.First.Tell(host, () => ReportLoop(host, destinations, part => host.Tell(_hosts.First, () =>
            {
                report.Backlogs.AddRange(part.Backlogs);
                report.Destinations.AddRange(part.Destinations);
                if (--left == 0)
                    done(report);
            })));
        }
    }

    private void ReportLoop(ReplicaHost host, Destination[] destinations, Action<ChangeReport> done)
    {
        var (report, left) = (new ChangeReport([], []), host.Groups.Count + 1);
        foreach (var group in host.Groups)
            group.Applier.WhenFree(() => ReportShard(group));
        End();

        void ReportShard(ReplicaGroup group)
        {
            var relay = _relays[host.Options.Loop].Of(group);
            report.Backlogs.AddRange(relay?.Backlogs() ?? []);
            if (Array.FindAll(destinations, each => relay?.Range.Holds(each.Slot) == true) is not [_, ..] own)
            {
                End();
                return;
            }
            var (machine, states) = (group.Shard!.Commands, Array.Empty<DestinationState>());
            var nowMs = machine.TimeAt(host.Clock.WallMs);
            // A read that fails leaves the stream unknown. Its consumers or the scrubber will meet the corruption too.
            group.Applier.RunInBackground(
                () => states = Array.ConvertAll(
                    own, each => DestinationState.Read(machine, each.Definition, each.Partition, nowMs)),
                _ =>
                {
                    report.Destinations.AddRange(states);
                    End();
                });
        }

        void End()
        {
            if (--left == 0)
                done(report);
        }
    }

    private sealed record Destination(ChangeDefinition Definition, int Partition, int Slot);
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ChangeDefinition[]))]
[JsonSerializable(typeof(ChangeReport))]
internal sealed partial class ChangeJson : JsonSerializerContext;
