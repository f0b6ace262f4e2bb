using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Extends the load history of a shard back before its creation, with its share of its parents' load. Nothing
/// is copied in storage, so every node arrives at the same history from the cluster metadata.</summary>
internal static class InheritedLoad
{
    public static LoadSeries Of(LoadSeries own, LoadSeries[] parents, ShardOrigin origin, long seasonMs)
    {
        var widthMs = own.StepSeconds * 1000L;
        LoadSeries[] known = [.. parents.Where(parent => parent.Values.Length > 0)];
        if (known.Length == 0)
            return own;
        var inheritedEndMs = Math.Min(known.Max(EndMs), ((origin.CreatedMs / widthMs) + 1) * widthMs);
        var (startMs, endMs) = (known.Min(parent => parent.StartUnixMs), inheritedEndMs);
        if (own.Values.Length > 0)
            (startMs, endMs) = (Math.Min(startMs, own.StartUnixMs), Math.Max(endMs, EndMs(own)));
        var values = new float[Math.Max(0, (endMs - startMs) / widthMs)];
        for (var i = 0; i < values.Length; i++)
        {
            var atMs = startMs + (i * widthMs);
            values[i] = At(own, atMs);
            if (float.IsFinite(values[i]) || atMs >= inheritedEndMs)
                continue;
            values[i] = 0;
            foreach (var parent in known)
                values[i] += At(parent, atMs);
            var hour = SlotHistory.HourOf(atMs, seasonMs);
            values[i] *= origin.LoadShares[hour * origin.LoadShares.Length / SlotHistory.Hours];
        }
        return new LoadSeries(own.StepSeconds, startMs, values);
    }

    private static long EndMs(LoadSeries series) =>
        series.StartUnixMs + (series.Values.Length * series.StepSeconds * 1000L);

    private static float At(LoadSeries series, long atMs) => atMs >= series.StartUnixMs && atMs < EndMs(series)
        ? series.Values[(atMs - series.StartUnixMs) / (series.StepSeconds * 1000L)]
        : float.NaN;
}
