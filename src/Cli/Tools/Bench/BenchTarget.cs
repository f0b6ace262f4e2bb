namespace ShardStore.Cli.Tools.Bench;

/// <summary>The cluster that a load goes to, and where its outcomes are counted.</summary>
/// <param name="Topology">Who owns which slot.</param>
/// <param name="Tally">Errors and redirects.</param>
/// <param name="ReplyTimeoutMs">Longest wait for the replies of one batch.</param>
internal sealed record BenchTarget(BenchTopology Topology, BenchTally Tally, int ReplyTimeoutMs)
{
    public bool UsesEpoll { get; init; } = OperatingSystem.IsLinux();
}
