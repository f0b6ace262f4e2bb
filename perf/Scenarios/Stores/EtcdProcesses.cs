using ShardStore.Cli.Tools.Bench;

namespace ShardStore.Scenarios.Stores;

/// <summary>Three members of etcd, as Debian packs it: the peer that also asks a majority.</summary>
internal sealed class EtcdProcesses : IStoreCluster
{
    public const string Store = "etcd";
    private const int Members = 3;
    private const int PeerOffset = 5;
    private readonly string _folder = Directory.CreateTempSubdirectory("etcd-load-").FullName;
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(5) };
    private readonly int _port = Child.FreePorts(Members, PeerOffset);
    private readonly List<StoreProcess> _servers = [];

    public EtcdProcesses()
    {
        var cluster = string.Join(',', Enumerable.Range(0, Members).Select(i => $"m{i}={UrlOf(i + PeerOffset)}"));
        for (var member = 0; member < Members; member++)
        {
            var (client, peer) = (UrlOf(member), UrlOf(member + PeerOffset));
            _servers.Add(new StoreProcess("etcd",
                "--name", $"m{member}", "--data-dir", Path.Combine(_folder, $"m{member}"), "--initial-cluster", cluster,
                "--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer,
                "--initial-advertise-peer-urls", peer, "--logger", "zap", "--log-level", "fatal"));
        }
    }

    public string Name => Store;

    public bool NeedsWarmUp => false;

    public KeySet KeySet => KeySet.Small;

    public string Words => "three members, over gRPC; a write is on the disks of two";

    public IReadOnlyList<StoreProcess> Processes => _servers;

    private string[] Urls => [.. Enumerable.Range(0, Members).Select(UrlOf)];

    public async Task ReadyAsync(CancellationToken stop)
    {
        foreach (var url in Urls)
            await Child.UntilAsync(() => IsHealthyAsync(url), $"etcd at {url} is healthy", stop);
    }

    /// <summary>gRPC has calls, no pipelines.</summary>
    public bool Takes(Workload load) => load is { Pipeline: 1, Command: null };

    public Task FillAsync(CancellationToken stop) => EtcdLoad.FillAsync(Urls, stop);

    public Task FillAsync(Workload load, CancellationToken stop) =>
        throw new NotSupportedException($"etcd cannot run the load {load.Name}");

    public Task<BenchReport> LoadAsync(Workload load, int seconds, CancellationToken stop) =>
        EtcdLoad.RunAsync(Urls, load, seconds, stop);

    public async ValueTask DisposeAsync()
    {
        await StoreProcess.EndAsync(_servers);
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private string UrlOf(int offset) => $"http://127.0.0.1:{_port + offset}";

    private async Task<bool> IsHealthyAsync(string url)
    {
        _servers.ForEach(server => server.CheckRuns());
        try
        {
            return (await _http.GetStringAsync(new Uri(url + "/health"))).Contains("true");
        }
        catch (Exception refused) when (refused is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }
}
