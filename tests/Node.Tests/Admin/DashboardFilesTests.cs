using System.Text.RegularExpressions;

namespace ShardStore.Node.Tests.Admin;

public sealed partial class DashboardFilesTests : IAsyncLifetime
{
    private AdminBench _bench = null!;

    public async ValueTask InitializeAsync() => _bench = await AdminBench.StartAsync(new TestCluster().SourceOf(1));

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Fact]
    public async Task Every_file_that_the_dashboard_asks_for_is_served()
    {
        var (asked, next) = (new HashSet<string> { "/" }, new Queue<string>(["/"]));
        while (next.TryDequeue(out var path))
        {
            var (status, text) = await _bench.TextAsync(path);
            Assert.True(status == 200, $"{path}: {status}");
            foreach (Match match in References().Matches(text))
            {
                var name = new Uri(new Uri($"http://node{path}"), match.Groups[1].Value).AbsolutePath;
                if (asked.Add(name))
                    next.Enqueue(name);
            }
        }
        Assert.Contains("/dashboard.css", asked);
        Assert.Contains("/heatmap.js", asked);
        Assert.Contains("/vendor/uPlot.iife.min.js", asked);
    }

    [Fact]
    public async Task The_page_may_run_nothing_but_its_own_files()
    {
        using var answer = await _bench.SendAsync(HttpMethod.Get, "/");
        var policy = string.Join(' ', answer.Headers.GetValues("Content-Security-Policy"));
        Assert.Contains("default-src 'none'; script-src 'self'", policy, StringComparison.Ordinal);
        Assert.DoesNotContain("unsafe", policy, StringComparison.Ordinal);
    }

    /// <summary>Files of the page and modules of its scripts.</summary>
    [GeneratedRegex("""["'](\.{0,2}/[\w./-]+\.(?:js|css))["']""")]
    private static partial Regex References();
}
