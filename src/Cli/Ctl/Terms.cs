using System.Text.Json;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>Turns the identifiers of the admin API into ordinary words.</summary>
internal static class Terms
{
    public static string Of(string identifier) => identifier switch
    {
        "opsPerSecond" => "requests/s",
        "cpuShare" => "CPU",
        "sizeBytes" => "size",
        "addReplica" => "new replica",
        "removeReplica" => "replica removal",
        _ => JsonNamingPolicy.KebabCaseLower.ConvertName(identifier).Replace('-', ' '),
    };

    /// <summary>In a pipe, a table keeps the identifier, because scripts match on it and split rows at spaces.
    /// </summary>
    public static string InTable(IAnsiConsole screen, string identifier) =>
        screen.IsPipe() ? identifier : Of(identifier);
}
