using System.Diagnostics;
using System.Text.RegularExpressions;

namespace ShardStore.Tests;

/// <summary>Turns the exit of a node that no test asked or waited for into a <see cref="Safety"/> violation. Processes
/// other than `shardstore node` and `shardstore dev` may exit at any time.</summary>
/// <param name="exitCode">Returns null while the command runs.</param>
internal sealed partial class ExitWatch(string command, Func<int?> exitCode, Func<string> output)
{
    public const int Aborted = 128 + 6;
    private const int SegmentationFault = 128 + 11;
    private const int LastLines = 4;
    private readonly bool _isNode = NodeCommand().IsMatch(command);
    private readonly Lock _lock = new();
    private bool _isExpected;
    private string? _record;

    public static ExitWatch Of(Process process, Func<string> output)
    {
        var command = string.Join(' ', process.StartInfo.ArgumentList.Prepend(process.StartInfo.FileName));
        var watch = new ExitWatch(command, () => process.HasExited ? process.ExitCode : null, output);
        process.Exited += (_, _) => watch.RecordExit();
        process.EnableRaisingEvents = true;
        return watch;
    }

    /// <summary>The node may exit, or may have exited already.</summary>
    public void Expect()
    {
        lock (_lock)
        {
            _isExpected = true;
            if (_record != null)
                File.Delete(_record);
            _record = null;
        }
    }

    /// <summary>Fails if the node has exited unexpectedly. A crash is never what a test expects.</summary>
    public void Check()
    {
        if (_isNode && exitCode() is { } code && (!_isExpected || code is Aborted or SegmentationFault))
        {
            Expect();
            Safety.Fail($"a node exited unexpectedly with code {code}: {Story()}");
        }
    }

    /// <summary>A test that hangs because its node is gone never reaches <see cref="Check"/>.</summary>
    public void RecordExit()
    {
        lock (_lock)
        {
            if (_isNode && !_isExpected)
                _record = Safety.Record($"a node exited unexpectedly: {Story()}");
        }
    }

    /// <summary>Summaries keep only the first lines, and the reason for an exit is in the node's last ones.</summary>
    private string Story()
    {
        var lines = output().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return $"its last lines were\n{string.Join('\n', lines.TakeLast(LastLines))}\nThe command was {command}\n"
            + string.Join('\n', lines.SkipLast(LastLines));
    }

    [GeneratedRegex(@"shardstore(\.dll)? (node|dev)\b")]
    private static partial Regex NodeCommand();
}
