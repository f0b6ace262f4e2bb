namespace ShardStore.Node;

/// <summary>Where a node gets its master keys. Exactly one of the two is set.</summary>
/// <param name="KeyFile">A file that contains them.</param>
/// <param name="KeyCommand">A shell command that prints them.</param>
public sealed record EncryptionOptions(string? KeyFile, string? KeyCommand);
