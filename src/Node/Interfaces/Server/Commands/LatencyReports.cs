using System.Globalization;
using System.Text;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>LATENCY DOCTOR and LATENCY GRAPH, which are meant for people.</summary>
internal static class LatencyReports
{
    private const int SlowestShown = 3;
    private const int BarColumns = 50;

    private static readonly CultureInfo s_culture = CultureInfo.InvariantCulture;

    public static void Diagnose(ConnectionSession session, ClientRequest request)
    {
        var (server, text) = (session.Server, new StringBuilder());
        var (events, thresholdMs) = (server.Latency.Latest, server.Live.LatencyMsMin);
        if (thresholdMs == 0)
            text.Append("The latency monitor is off. Turn it on with CONFIG SET latency-monitor-threshold <ms>.\n");
        else if (events.Length == 0)
            text.Append(s_culture, $"No command has taken {thresholdMs} ms or more.\n");
        foreach (var (name, _, worstMs) in events)
        {
            if (server.Latency.HistoryOf(name) is not { Length: > 0 } samples)
                continue;
            text.Append(s_culture, $"{name}: {samples.Length} latency spikes, ")
                .Append(s_culture, $"{samples.Average(each => each.Ms):F0} ms on average, {worstMs} ms at worst.\n")
                .Append(AdviceFor(name));
        }
        var slowest = server.Calls.Totals().Where(each => each.Micros > 0)
            .OrderByDescending(MeanMs).Take(SlowestShown).ToArray();
        if (slowest.Length > 0)
            text.Append("\nThe slowest commands on average, including the time for replication:\n");
        foreach (var totals in slowest)
            text.Append(s_culture, $"* {totals.Spec.Name}: {MeanMs(totals):F3} ms in {totals.Calls} calls\n");
        request.Reply.WriteVerbatim(text.ToString());
        request.Complete();

        static double MeanMs(CommandTotals totals) => totals.Micros / 1000.0 / Math.Max(1, totals.Calls);
    }

    public static void Draw(ConnectionSession session, ClientRequest request)
    {
        var name = RespErrorText.Show(request.Arguments[2]);
        if (session.Server.Latency.HistoryOf(name) is not { Length: > 0 } samples)
        {
            request.Fail($"ERR No samples available for event '{name}'");
            return;
        }
        var (highMs, text) = (samples.Max(each => each.Ms), new StringBuilder());
        text.Append(s_culture, $"{name} - high {highMs} ms, low {samples.Min(each => each.Ms)} ms\n");
        foreach (var (atSeconds, ms) in samples)
        {
            text.Append(s_culture, $"{DateTimeOffset.FromUnixTimeSeconds(atSeconds):u} {ms,7} ms ")
                .Append('#', (int)(BarColumns * ms / Math.Max(1, highMs))).Append('\n');
        }
        request.Reply.WriteVerbatim(text.ToString());
        request.Complete();
    }

    private static string AdviceFor(string name) => name == "fast-command"
        ? "These commands do little work, so they have waited for a disk, an election or a busy node. Run "
            + "'shardstore ctl alerts', and check shardstore_wal_fsync_duration_seconds.\n"
        : "Run SLOWLOG GET to see the commands, and 'shardstore ctl bigkeys' to find large collections. Prefer SCAN "
            + "and ranges to commands that read everything.\n";
}
