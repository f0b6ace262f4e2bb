using System.Text.RegularExpressions;
using ShardStore.Client;
using ShardStore.Storage;

namespace ShardStore.Cli.Backup;

/// <summary>The databases of the cluster that is restored into. Each has its own connections, which are opened when it
/// is first needed. Thread-safe.</summary>
/// <param name="first">Database 0, which stays with the caller.</param>
internal sealed partial class TargetDatabases(RestoreTarget first) : IAsyncDisposable
{
    private readonly Dictionary<ulong, Task<(RestoreTarget? Target, string? Refusal)>> _opened = [];

    public RestoreTarget First => first;

    /// <summary>The databases that the keyspace section of INFO lists.</summary>
    public static IEnumerable<ulong> ListedIn(string report) =>
        KeyspaceLine().Matches(report).Select(line => ulong.Parse(line.Groups[1].Value));

    public async ValueTask<bool> ExistsAsync(ulong database, CancellationToken stop) =>
        database == 0 || (await ConnectOnceAsync(database, stop)).Target is not null;

    public async ValueTask<RestoreTarget> OpenAsync(ulong database, CancellationToken stop)
    {
        var (target, refusal) = database == 0 ? (first, null) : await ConnectOnceAsync(database, stop);
        return target ?? throw new BackupException(
            $"cannot use database {database} of the cluster: {refusal}; check the nodes' setting 'databases'");
    }

    /// <summary>Returns at least the databases that have keys.</summary>
    public async Task<List<ulong>> FindUsedAsync(CancellationToken stop)
    {
        List<ulong> used = [0];
        try
        {
            var reports = await first.ExecuteOnLeadersAsync(["INFO", "keyspace"], stop);
            return [.. used.Union(reports.SelectMany(report => ListedIn(report.Text)))];
        }
        // Trying every database takes longer, but needs neither that permission nor an answer from a specific node.
        catch (ClientException)
        {
            while (await ExistsAsync((ulong)used.Count, stop))
                used.Add((ulong)used.Count);
            return used;
        }
    }

    public async Task<bool> HoldKeysAsync(CancellationToken stop)
    {
        foreach (var database in await FindUsedAsync(stop))
        {
            if (await (await OpenAsync(database, stop)).HoldsKeysAsync(stop))
                return true;
        }
        return false;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var opening in _opened.Values.Where(each => each.IsCompletedSuccessfully))
        {
            if ((await opening).Target is { } target)
                await target.DisposeAsync();
        }
    }

    [GeneratedRegex("^db([0-9]{1,10}):keys=", RegexOptions.Multiline)]
    private static partial Regex KeyspaceLine();

    private Task<(RestoreTarget? Target, string? Refusal)> ConnectOnceAsync(ulong database, CancellationToken stop)
    {
        lock (_opened)
        {
            return _opened.GetValueOrDefault(database) is { IsFaulted: false } opening
                ? opening : _opened[database] = ConnectAsync(database, stop);
        }
    }

    private async Task<(RestoreTarget?, string?)> ConnectAsync(ulong database, CancellationToken stop)
    {
        if (database >= Databases.CountMax)
            return (null, $"a cluster has at most {Databases.CountMax} databases");
        try
        {
            return (await first.ConnectToAsync((int)database, stop), null);
        }
        catch (ClientException failure) when (
            (failure.InnerException ?? failure) is ClientException { Kind: ClientErrorKind.Refused } refused)
        {
            return (null, refused.Message);
        }
    }
}
