using System.Text.Json;
using ShardStore.Node.Interfaces.Admin;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>One invocation of ctl: which node, which form, once or again and again.</summary>
internal sealed class CtlSession(AdminClient client, bool asJson, bool watch, TextWriter output) : IDisposable
{
    private static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(1);

    /// <summary>Long enough for an election and a first plan, and short enough to report an outage promptly.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    private readonly bool _isTerminal = !Console.IsOutputRedirected && output == Console.Out;

    public AdminClient Client { get; } = client;

    public bool Watch { get; } = watch;

    public bool AsJson { get; } = asJson;

    public void Dispose() => Client.Dispose();

    /// <summary>Shows a view once, or until it is interrupted.</summary>
    public Task<int> ShowAsync(CtlView view, CancellationToken stop) =>
        ShowAsync(view, ct => GetAsync(view.Path, ct), ended: null, stop);

    /// <summary>Shows what <paramref name="fetch"/> gives; watching ends when <paramref name="ended"/> says so.
    /// </summary>
    public async Task<int> ShowAsync(
        CtlView view, Func<CancellationToken, Task<string>> fetch, Func<string, bool>? ended, CancellationToken stop)
    {
        for (var poll = 0L; ; poll++)
        {
            var json = await fetch(stop);
            var isOver = !Watch || ended?.Invoke(json) == true;
            if (isOver || poll % view.PollsPerDraw == 0)
                Print(view, json);
            if (isOver)
                return view.Judge?.Invoke(Client, json) ?? ExitCode.Done;
            await Task.Delay(WatchInterval / view.PollsPerDraw, stop);
        }
    }

    private Task<string> GetAsync(string path, CancellationToken stop) =>
        PostponedRequests.RepeatAsync(ct => Client.GetAsync(path, ct), s_patience, stop);

    private void Print(CtlView view, string json)
    {
        if (AsJson)
        {
            // One document; watching prints one a line.
            using var document = JsonDocument.Parse(json);
            output.WriteLine(Watch ? json : JsonSerializer.Serialize(document.RootElement, IndentedJson.Options));
            return;
        }
        var screen = Screen.Open(output, _isTerminal);
        if (Watch && _isTerminal)
            screen.Clear();
        view.Draw(Client, json, screen);
        if (_isTerminal && ColumnHelp.Covers(view.Name))
            screen.Say($"Run `shardstore ctl help {view.Name}` for the meaning of the columns.");
    }
}
