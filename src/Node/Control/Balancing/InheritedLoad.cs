using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Extends the load history of a shard back before its creation, with its share of its parents' load. Nothing
/// is copied in storage, so every node arrives at the same history from the cluster metadata.</summary>
internal static class InheritedLoad
{
    /// <param name="own">What was measured of the shard itself.</param>
    /// <param name="parents">The same measure of its parents.</param>
    /// <param name="origin">Its hourly shares count where the history of the slots has none.</param>
    /// <param name="seasonMs">The length of a forecast season.</param>
    /// <param name="shares">Its share in each step, by the history of the slots.</param>
    public static LoadSeries Of(
        LoadSeries own, LoadSeries[] parents, ShardOrigin origin, long seasonMs, LoadSeries? shares = null)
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
            values[i] = own.At(atMs);
            if (float.IsFinite(values[i]) || atMs >= inheritedEndMs)
                continue;
            values[i] = 0;
            foreach (var parent in known)
                values[i] += parent.At(atMs);
            var hour = SlotHistory.HourOf(atMs, seasonMs);
            values[i] *= shares?.At(atMs) is >= 0 and var share
                ? share
                : origin.LoadShares[hour * origin.LoadShares.Length / SlotHistory.Hours];
        }
        return new LoadSeries(own.StepSeconds, startMs, values);
    }

    private static long EndMs(LoadSeries series) =>
        series.StartUnixMs + (series.Values.Length * series.StepSeconds * 1000L);
}
