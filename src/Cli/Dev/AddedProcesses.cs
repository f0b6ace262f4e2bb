using System.Diagnostics;
using ShardStore.Node;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Hosting;
using ShardStore.Storage.Files;

namespace ShardStore.Cli.Dev;

/// <summary>The nodes that automatic scaling adds to a local cluster. Their data is in the subdirectory "added", so
/// that `dev` can start them again. The caller makes one call at a time.</summary>
/// <param name="options">The cluster's settings.</param>
/// <param name="directory">The cluster's directory.</param>
/// <param name="launch">Starts the process of a node.</param>
internal sealed class AddedProcesses(DevOptions options, string directory, Func<NodeOptions, Process> launch)
{
    private readonly Dictionary<int, Process> _running = [];

    public IEnumerable<Process> Running => _running.Values;

    private IEnumerable<int> Numbers => Enumerable.Range(options.Nodes + 1, DevOptions.NodesMax - options.Nodes);

    public void Resume()
    {
        foreach (var number in Numbers.Where(number => Directory.Exists(DirectoryOf(number))))
            Start(number);
    }

    public async Task ScaleAsync(ScaleRequest request)
    {
        int[] outsiders = [.. Numbers.Where(number => !request.Members.Contains($"n{number}"))];
        var missing = request.Nodes - request.Members.Count;
        if (missing > outsiders.Length)
            throw new IOException($"`dev` cannot run more than {DevOptions.NodesMax} nodes");
        foreach (var number in outsiders.Take(missing).Where(number => !_running.ContainsKey(number)))
            Start(number);
        foreach (var number in request.Action == ScaleRequest.ScaleIn ? outsiders : [])
        {
            if (!_running.Remove(number, out var process))
                continue;
            await DevProcesses.EndAsync([process]);
            if (Directory.Exists(DirectoryOf(number)))
                DiskFileSystem.Instance.DeleteDirectory(DirectoryOf(number));
        }
    }

    private void Start(int number)
    {
        var members = Path.Combine(Directory.CreateDirectory(Path.Combine(directory, "added")).FullName, "members");
        var ports = Enumerable.Range(options.AdminPort, options.Nodes);
        if (_running.Count == 0)
            File.WriteAllLines(members, ports.Select(port => $"127.0.0.1:{port}"));
        _running[number] = launch(LocalCluster.OptionsOf(options, directory, [number])[0] with
        {
            Dir = DirectoryOf(number),
            Enter = new HostPortSource($"file:{members}"),
        });
    }

    private string DirectoryOf(int number) => Path.Combine(directory, "added", $"n{number}");
}
