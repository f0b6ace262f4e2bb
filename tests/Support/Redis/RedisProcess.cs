using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace ShardStore.Tests.Redis;

/// <summary>A real redis-server on a free port, to compare with.</summary>
internal sealed class RedisProcess : IDisposable
{
    public const string Path = OutsidePrograms.RedisServer;

    private readonly Process _process;

    private RedisProcess(Process process, int port)
    {
        _process = process;
        Port = port;
    }

    public int Port { get; }

    /// <summary>Redis 7.0 prints 17 digits, and later versions the fewest that give the same number.</summary>
    public static string WithShortestScores(string command, string reply) =>
        command[0] != 'z' && !command.StartsWith("geo", StringComparison.Ordinal) ? reply : Regex.Replace(
            reply, @"(?<=["",])-?\d+(\.\d+(e[+-]\d+)?|e[+-]\d+|\d{17})\b",
            // Positions had 17 decimal places, which do not identify a number near zero.
            number => double.Parse(number.Value, provider: null).ToString(command[0] == 'z' ? "R" : "F17", null));

    public static Task<RedisProcess> StartAsync(params string[] options) => StartProgramAsync(Path, options);

    public static async Task<RedisProcess> StartProgramAsync(string program, params string[] options)
    {
        var port = Ports.Free(1)[0];
        var start = new ProcessStartInfo(program) { RedirectStandardOutput = true };
        foreach (var argument in new[] { "--port", port.ToString(CultureInfo.InvariantCulture), "--bind", "127.0.0.1",
            "--save", "", "--dir", System.IO.Path.GetTempPath() }.Concat(options))
            start.ArgumentList.Add(argument);
        var process = Process.Start(start)!;
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        while (await process.StandardOutput.ReadLineAsync(deadline.Token) is { } line)
        {
            if (line.Contains("Ready to accept connections", StringComparison.Ordinal))
                return new RedisProcess(process, port);
        }
        throw new InvalidOperationException("redis-server ended before it was ready");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }
}
