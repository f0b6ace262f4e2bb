namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/runbook: what some alerts mean and what to do. Commands are enclosed in backticks.</summary>
public sealed record RunbookEntryView(
    IReadOnlyList<string> Kinds, string Title, string Meaning, IReadOnlyList<string> Steps);
