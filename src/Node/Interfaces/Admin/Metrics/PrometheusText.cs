using System.Globalization;
using System.Text;

namespace ShardStore.Node.Interfaces.Admin.Metrics;

/// <summary>The Prometheus text format, version 0.0.4. Only label values need escaping, because all other text is
/// ours.</summary>
internal static class PrometheusText
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    public static string Of(MetricSet metrics)
    {
        var text = new StringBuilder();
        foreach (var family in metrics.Families)
        {
            text.Append($"# HELP {family.Name} {family.Help}\n# TYPE {family.Name} {family.Type}\n");
            foreach (var (suffix, measurement) in family.Samples)
            {
                var labels = measurement.Tags;
                text.Append(family.Name).Append(suffix);
                for (var i = 0; i < labels.Length; i++)
                    text.Append($"{(i == 0 ? '{' : ',')}{labels[i].Key}=\"{Escape((string)labels[i].Value!)}\"");
                text.Append(labels.IsEmpty ? " " : "} ").Append(Number(measurement.Value)).Append('\n');
            }
        }
        return text.ToString();
    }

    public static string Number(double value) =>
        double.IsPositiveInfinity(value) ? "+Inf" : value.ToString("R", CultureInfo.InvariantCulture);

    private static string Escape(string value) => value.Replace(@"\", @"\\").Replace("\"", "\\\"").Replace("\n", @"\n");
}
