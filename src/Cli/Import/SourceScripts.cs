using System.Text.RegularExpressions;
using ShardStore.Cli.Backup;

namespace ShardStore.Cli.Import;

/// <summary>Redis 4 and older replicate a script as its text, and so do Redis 5 and 6 if they are configured to. The
/// stream then does not show which keys the script has written, so the import cannot follow.</summary>
internal static partial class SourceScripts
{
    /// <summary>Fails if the source replicates scripts as text and has already run one.</summary>
    public static async Task CheckAsync(SourceServer server, CancellationToken stop)
    {
        var replies = await server.PipelineAsync(
            [["INFO", "server"], ["CONFIG", "GET", "lua-replicate-commands"], ["INFO", "commandstats"]], stop);
        var sendsText = OldVersion().IsMatch(replies[0].Text) || replies[1].Items.Span is [_, { Text: "no" }];
        if (sendsText && replies[2].Text.Contains("cmdstat_eval", StringComparison.Ordinal))
            throw CannotFollow(server);
    }

    public static BackupException CannotFollow(SourceServer server) => new(
        $"the source {server.Address} replicates Lua scripts (EVAL) as text, so the import would lose their writes; "
        + "use Redis 5 or later with lua-replicate-commands yes, or stop the writers and import an RDB file");

    [GeneratedRegex(@"^redis_version:[0-4]\.", RegexOptions.Multiline)]
    private static partial Regex OldVersion();
}
