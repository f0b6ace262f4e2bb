using System.Text.Json.Serialization;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Reports this node's links to the controller, one row for each zone, and keeps the matrix that it returns.
/// Links are measured on the frames that flow anyway, and a node asks one question of each zone with which it has
/// exchanged none. Owned by the first loop.</summary>
public sealed class LinkExchange
{
    public const long PeriodMicros = 10_000_000;

    /// <summary>The pause between reports starts at this for each new controller, and doubles up to the period.
    /// </summary>
    private const long FirstPauseMicros = 1_000_000;

    private const long RoundTripLifeMicros = 60_000_000;

    private static readonly Question<LinkReport, LinkSummary> s_report =
        Formats.Json<LinkReport, LinkSummary>(ControlKind.ReportLinks, () => LinkJson.Default, isLarge: true);

    private readonly MetadataAccess _node;
    private readonly LinkLedger _ledger = new();
    private Dictionary<int, LinkTraffic> _sent = [];
    private LinkSummary _summary = new([], []);
    private int _collector;
    private bool _hasNewReports;
    private long _measuredMicros;
    private long _reducedMicros;
    private long _pauseMicros;

    public LinkExchange(MetadataAccess node)
    {
        _node = node;
        node.Questions.Serve(s_report, Answer);
        node.Meta.ReadLinks = () => _summary;
    }

    private int Self => _node.Routing.SelfNode;

    private SortedDictionary<int, NodeRecord> Nodes => _node.Meta.State.Nodes;

    public void Tick(long nowMicros)
    {
        var collector = _node.Meta.LeaderNode;
        if (collector != _collector)
            (_collector, _pauseMicros) = (collector, FirstPauseMicros);
        if (collector != 0 && nowMicros - _measuredMicros >= _pauseMicros && Nodes.TryGetValue(Self, out var self))
        {
            _pauseMicros = Math.Min(2 * _pauseMicros, PeriodMicros);
            Report(new LinkReport(Self, Measure(self.Zone, nowMicros)));
        }
        if (_hasNewReports && nowMicros - _reducedMicros >= FirstPauseMicros)
        {
            (_hasNewReports, _reducedMicros) = (false, nowMicros);
            var links = _ledger.Reduce(_summary.Links, Nodes.Values.Select(node => node.Zone).ToHashSet(), nowMicros);
            _summary = new LinkSummary(links, _node.Meta.Consensus.Members.Voters);
        }
    }

    private MeasuredLink[] Measure(string ownZone, long nowMicros)
    {
        var peers = Nodes.Values.Where(node => node.Number != Self)
            .Select(node => new PeerReading(node, _node.Host.Transport.Link(node.Number) ?? default)).ToArray();
        foreach (var zone in peers.Where(peer => peer.Link.Connected).GroupBy(peer => peer.Node.Zone))
            ProbeIfSilent([.. zone], nowMicros);
        var links = MeasuredLink.Combine(peers.Select(LinkTo));
        (_sent, _measuredMicros) = (peers.ToDictionary(peer => peer.Node.Number, peer => peer.Link.Sent), nowMicros);
        return links;

        MeasuredLink LinkTo(PeerReading peer)
        {
            var (node, link) = peer;
            var roundTrip = nowMicros - link.RttSampledMicros < RoundTripLifeMicros ? link.MinRttMicros : 0;
            var before = _sent.GetValueOrDefault(node.Number, link.Sent);
            var rate = link.Sent.RateSince(before, nowMicros - _measuredMicros);
            return new MeasuredLink(ownZone, node.Zone, roundTrip, link.BandwidthBytesPerSecond, rate);
        }
    }

    /// <summary>The frame that carries the answer measures a round trip.</summary>
    private void ProbeIfSilent(PeerReading[] zone, long nowMicros)
    {
        if (zone.All(peer => nowMicros - peer.Link.RttSampledMicros > PeriodMicros / 2))
            _node.Questions.Ask(zone[Self % zone.Length].Node.Number, NodeQuestions.Describe, default, _ => { });
    }

    private void Report(LinkReport report)
    {
        if (_collector == Self)
            Answer(report);
        else
            _node.Questions.Ask(_collector, s_report, report, answer => _summary = answer.Value ?? _summary);
    }

    private Answer<LinkSummary> Answer(LinkReport report)
    {
        if (_collector != Self)
            return new Refusal("this node is not the controller");
        _ledger.Add(report.Node, report.Links, _node.Host.NowMicros);
        _hasNewReports = true;
        return _summary;
    }

    private readonly record struct PeerReading(NodeRecord Node, PeerLink Link);
}

internal sealed record LinkReport(int Node, MeasuredLink[] Links);

/// <summary>What the controller returns for a report.</summary>
/// <param name="Links">Ordered by their zones.</param>
/// <param name="Voters">Those of the metadata group, which only its voters know otherwise.</param>
public sealed record LinkSummary(IReadOnlyList<MeasuredLink> Links, IReadOnlyList<int> Voters);

[JsonSerializable(typeof(LinkReport))]
[JsonSerializable(typeof(LinkSummary))]
internal sealed partial class LinkJson : JsonSerializerContext;
