namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET and POST /api/v1/functions.</summary>
/// <param name="Libraries">The source code of each function library, in Base64.</param>
public sealed record FunctionsView(IReadOnlyList<string> Libraries);
