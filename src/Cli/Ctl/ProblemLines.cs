using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Ctl;

/// <summary>The first lines of `ctl status`: what is wrong, the worst first, and what to do about it.</summary>
internal static class ProblemLines
{
    public static IEnumerable<string> Of(ClusterView cluster, Uri admin)
    {
        if (cluster.Problems.Count == 0)
            return [$"The cluster is {(cluster.State == "ok" ? "healthy" : cluster.State)}."];
        return cluster.Problems.SelectMany<AlertGroupView, string>(problem =>
        [
            $"{problem.Severity.ToUpperInvariant()}: {problem.Summary}", .. problem.Details,
            $"What to do: {problem.Action}", $"Runbook: {new Uri(admin, $"/runbook/{problem.Kind}")}", "",
        ]);
    }
}
