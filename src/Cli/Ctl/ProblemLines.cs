using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Ctl;

/// <summary>The first lines of `ctl status`: what is wrong, the worst first, and what to do about it.</summary>
internal static class ProblemLines
{
    public static IEnumerable<string> Of(ClusterView cluster, Uri admin)
    {
        // A node of an older release does not group its alerts.
        if (cluster.Problems is not { } problems)
        {
            return cluster.State == "ok"
                ? []
                : [$"The cluster is {cluster.State}: {string.Join("; ", cluster.Reasons)}."];
        }
        if (problems.Count == 0)
            return [$"The cluster is {(cluster.State == "ok" ? "healthy" : cluster.State)}."];
        return problems.SelectMany<AlertGroupView, string>(problem =>
        [
            $"{problem.Severity.ToUpperInvariant()}: {problem.Summary}", .. problem.Details,
            $"What to do: {problem.Action}", $"Runbook: {new Uri(admin, $"/runbook/{problem.Kind}")}", "",
        ]);
    }
}
