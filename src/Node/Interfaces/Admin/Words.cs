using System.Globalization;
using ShardStore.Balancer;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Spellings that the API uses throughout.</summary>
internal static class Words
{
    public static string Camel(string name) => char.ToLowerInvariant(name[0]) + name[1..];

    public static string Of(MoveKind kind) => Camel(kind.ToString());

    public static string Percent(double share) =>
        (share * 100).ToString("0", CultureInfo.InvariantCulture) + " %";

    /// <summary>Hardly ever is not never, and nearly sure is not sure.</summary>
    public static string Chance(double probability) => probability switch
    {
        > 0 and < 0.01 => "under 1 %",
        > 0.99 and < 1 => "over 99 %",
        _ => Percent(probability),
    };

    /// <summary>JSON has no infinity: what never ends counts as this many.</summary>
    public static double Finite(double value) => double.IsFinite(value) ? value : 1e9;

    /// <summary>As the API and the metrics name it.</summary>
    public static string Of(Balancer.Resource resource) =>
        resource == Balancer.Resource.DiskSpace ? "disk" : Camel(resource.ToString());
}
