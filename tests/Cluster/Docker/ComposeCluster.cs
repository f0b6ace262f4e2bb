using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Docker;

/// <summary>The cluster of compose.yaml on free ports, under a project name of its own; removed at the end.</summary>
internal sealed class ComposeCluster : IDisposable
{
    private static readonly TimeSpan BuildDeadline = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan CommandDeadline = TimeSpan.FromMinutes(3);

    private readonly string _project;
    private readonly string[] _overlays;
    private readonly string _stage = Directory.CreateTempSubdirectory("shardstore-image-").FullName;
    private readonly Dictionary<string, string> _variables = [];

    /// <param name="overlays">Files that are laid over it.</param>
    public ComposeCluster(params string[] overlays)
    {
        _overlays = overlays;
        _variables["BUILD_STAGE"] = _stage;
        _project = $"shardstore-test-{Environment.ProcessId}-{overlays.Length}";
        foreach (var name in new[] { "N1", "N2", "N3", "N4" })
        {
            var ports = Ports.Free(3);
            _variables[name + "_PORT"] = $"{ports[0]}";
            _variables[name + "_ADMIN_PORT"] = $"{ports[1]}";
            _variables[name + "_STANDALONE_PORT"] = $"{ports[2]}";
        }
    }

    public int Port(int node) => int.Parse(_variables[$"N{node}_PORT"]);

    public int StandalonePort(int node) => int.Parse(_variables[$"N{node}_STANDALONE_PORT"]);

    public int AdminPort(int node) => int.Parse(_variables[$"N{node}_ADMIN_PORT"]);

    public string Container(int node) => $"{_project}-n{node}-1";

    /// <summary>Builds the image around the program under test.</summary>
    public async Task BuildAsync()
    {
        var program = Path.GetDirectoryName(NodeProcess.Program)!;
        (await ToolProcess.RunAsync("cp", "-r", program, Path.Combine(_stage, "app"))).Checked();
        Compose(BuildDeadline, "build");
    }

    /// <summary>Starts the named services, or all that need no profile.</summary>
    public string Up(params string[] services) => Compose(
        CommandDeadline, ["up", "-d", "--no-build", "--pull", "never", "--wait", "--wait-timeout", "120", .. services]);

    public string Remove(int node) => Compose(CommandDeadline, "rm", "--stop", "--force", $"n{node}");

    public string Stop(int node) => Compose(CommandDeadline, "stop", "-t", "30", $"n{node}");

    public string Start(int node) => Compose(CommandDeadline, "start", $"n{node}");

    public string Docker(params string[] args) => Checked(CommandDeadline, args);

    /// <summary>For a command that may fail. Returns null if it does not exit in time.</summary>
    public ProgramRun? TryDocker(params string[] args) =>
        ProgramRun.TryRun("docker", CommandDeadline, _variables, args);

    public void Dispose()
    {
        ProgramRun.TryRun(
            "docker", CommandDeadline, _variables,
            ["compose", .. Files(), "--profile", "grow", "down", "-v", "--remove-orphans", "-t", "5"]);
        Directory.Delete(_stage, recursive: true);
    }

    private string Compose(TimeSpan deadline, params string[] args) =>
        Checked(deadline, ["compose", .. Files(), .. args]);

    private string Checked(TimeSpan deadline, string[] args)
    {
        var run = ProgramRun.TryRun("docker", deadline, _variables, args);
        Assert.True(run is { ExitCode: 0 },
            $"docker {string.Join(' ', args)}: {run?.Output ?? $"no end within {deadline.TotalSeconds:0} s"}");
        return run!.Output.Trim();
    }

    private string[] Files()
    {
        string[] files = ["compose.yaml", .. _overlays, "compose.test.yaml"];
        return ["-p", _project, .. files.SelectMany(file => new[] { "-f", file })];
    }
}
