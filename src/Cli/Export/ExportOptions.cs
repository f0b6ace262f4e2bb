using ShardStore.Cli.Import;
using ShardStore.Client;

namespace ShardStore.Cli.Export;

internal sealed record ExportOptions(Uri Admin, NodeAddress Target, SourceAccess Access)
{
    public bool Follow { get; init; }
    public bool Verify { get; init; }
    public bool Restart { get; init; }
    public bool SkipUnsupported { get; init; }
    public bool DropFieldTtls { get; init; }

    /// <summary>Null to go by what the target says it is.</summary>
    public RdbFormat? Format { get; init; }
}
