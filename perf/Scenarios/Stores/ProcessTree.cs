using System.Globalization;

namespace ShardStore.Scenarios.Stores;

/// <summary>Some processes and all that they started, and what they have used, as /proc tells it.</summary>
/// <param name="Ids">Their numbers.</param>
/// <param name="CpuSeconds">User and system time, that of ended children included.</param>
/// <param name="ResidentBytes">Resident memory now. Pages that processes share count in each.</param>
internal readonly record struct ProcessTree(IReadOnlyList<int> Ids, double CpuSeconds, long ResidentBytes)
{
    private const double TicksPerSecond = 100;

    // Places in /proc/PID/stat behind the program's name, which may itself hold spaces.
    private const int Parent = 1;
    private const int FirstCpuTime = 11;
    private const int LastCpuTime = 14;
    private const int ResidentPages = 21;

    /// <param name="roots">Those that have ended are left out: another process may have their number by now.</param>
    public static ProcessTree Read(IEnumerable<StoreProcess> roots)
    {
        var all = Directory.EnumerateDirectories("/proc")
            .Select(folder => int.TryParse(Path.GetFileName(folder), out var id) ? id : 0)
            .Where(id => id > 0).Select(id => (Id: id, Stat: ReadStat(id))).Where(process => process.Stat.Length > 0)
            .ToDictionary(process => process.Id, process => process.Stat);
        var children = all.ToLookup(process => (int)process.Value[Parent], process => process.Key);
        var ours = roots.Where(root => root.IsRunning).Select(root => root.Id).Where(all.ContainsKey).ToList();
        var (ticks, pages) = (0L, 0L);
        for (var i = 0; i < ours.Count; i++)
        {
            var stat = all[ours[i]];
            ticks += stat[FirstCpuTime..(LastCpuTime + 1)].Sum();
            pages += stat[ResidentPages];
            ours.AddRange(children[ours[i]]);
        }
        return new ProcessTree(ours, ticks / TicksPerSecond, pages * Environment.SystemPageSize);
    }

    /// <summary>Empty when the process is gone.</summary>
    private static long[] ReadStat(int id)
    {
        try
        {
            var text = File.ReadAllText($"/proc/{id}/stat");
            return [.. text[(text.LastIndexOf(')') + 2)..].Split(' ').Select(
                field => long.TryParse(field, CultureInfo.InvariantCulture, out var number) ? number : 0)];
        }
        catch (IOException)
        {
            return [];
        }
    }
}
