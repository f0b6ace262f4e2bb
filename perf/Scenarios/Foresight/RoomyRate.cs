using System.Globalization;
using ShardStore.Tests;

namespace ShardStore.Scenarios.Foresight;

/// <summary>How much demand leaves this machine room. On a full one an operation costs the less, the more of them there
/// are, since nobody sleeps and wakes in between, and CPU says little of demand.</summary>
internal static class RoomyRate
{
    /// <summary>Fewer would be counted by the step, not measured; more were never needed. Unit: operations a
    /// second.</summary>
    private const double Least = 200;
    private const double Most = 4_000;

    private const double Growth = 1.4;

    /// <summary>Of the cores that this program may use, with nodes and clients on them.</summary>
    private const double IdleShareMin = 0.6;

    private const int Seconds = 9;

    /// <summary>Until connections stand and processes have compiled what they need.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(4);

    /// <summary>The largest rate, tried from below, at which enough of the machine stays idle.</summary>
    public static async Task<double> FindAsync(ReplayedCluster cluster)
    {
        var rate = Least;
        while (rate * Growth <= Most && await IdleShareAsync(cluster, rate * Growth) >= IdleShareMin)
            rate *= Growth;
        return Math.Round(rate);
    }

    private static async Task<double> IdleShareAsync(ReplayedCluster cluster, double rate)
    {
        var load = cluster.ServeAsync(rate, Seconds);
        await Waiting.LastAsync(Settling);
        var from = ReadTimes();
        await load;
        var to = ReadTimes();
        return (to.Idle - from.Idle) / (to.All - from.All);
    }

    /// <summary>Of this program's cores since the machine started, in the kernel's unit: proc(5), /proc/stat.</summary>
    private static (double Idle, double All) ReadTimes()
    {
        const string allowed = "Cpus_allowed:";
        var mask = File.ReadLines("/proc/self/status")
            .First(line => line.StartsWith(allowed, StringComparison.Ordinal));
        // Groups of 32 processors, the lowest last.
        var mine = Convert.ToUInt32(mask[allowed.Length..].Split(',')[^1].Trim(), 16);
        var (idle, all) = (0.0, 0.0);
        foreach (var words in File.ReadLines("/proc/stat").Skip(1).Select(line => line.Split(' ')))
        {
            if (!words[0].StartsWith("cpu", StringComparison.Ordinal))
                break;
            if (((mine >> int.Parse(words[0][3..], CultureInfo.InvariantCulture)) & 1) == 0)
                continue;
            var times = words[1..9].Select(time => double.Parse(time, CultureInfo.InvariantCulture)).ToArray();
            (idle, all) = (idle + times[3] + times[4], all + times.Sum());
        }
        return (idle, all);
    }
}
