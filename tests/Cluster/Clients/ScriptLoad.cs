using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Clients;

/// <summary>A client's script (Python, Node.js), as <see cref="LoadReport"/> describes it.</summary>
internal sealed class ScriptLoad : IClientLoad
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private readonly ToolProcess _process;

    private ScriptLoad(ToolProcess process) => _process = process;

    public static async Task<IClientLoad> StartAsync(string program, params IEnumerable<string> arguments)
    {
        var process = ToolProcess.Start(program, arguments);
        await process.WaitForLineAsync("basics ok", Deadline);
        await process.WaitForLineAsync("ready", Deadline);
        return new ScriptLoad(process);
    }

    public async Task<LoadReport> ReportAsync()
    {
        var before = ReportsIn(_process.Output);
        _process.WriteLine("report");
        await Waiting.UntilAsync(
            () => ReportsIn(_process.Output) > before || _process.HasExited, Deadline,
            () => _process.Output + _process.Errors);
        return LoadReport.Parse(_process.Output);
    }

    public async Task<LoadReport> StopAsync()
    {
        _process.WriteLine("stop");
        return LoadReport.Parse((await _process.WaitAsync(Deadline)).Checked());
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static int ReportsIn(string output) => output.Split("\n{").Length;
}
