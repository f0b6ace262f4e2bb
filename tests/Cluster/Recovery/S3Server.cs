using ShardStore.Cluster.Tests.Support;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Recovery;

/// <summary>A MinIO server on loopback with one bucket. It is installed from conda-forge unless it is on the
/// PATH.</summary>
internal sealed class S3Server : IAsyncDisposable
{
    public const string Bucket = "backups";

    private const string User = "test-user";
    private const string Secret = "test-secret";

    private readonly string _folder = LiveCluster.NewFolder(onDisk: false);
    private readonly int _port = Ports.Free(1)[0];
    private ToolProcess? _process;

    /// <summary>Runs a program with explicit settings, and without the user's profiles or the instance
    /// metadata.</summary>
    public string[] Wrapper(string secret = Secret) =>
    [
        "env", "-u", "AWS_PROFILE", "-u", "AWS_SESSION_TOKEN", "-u", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
        $"AWS_ENDPOINT_URL_S3=http://127.0.0.1:{_port}", "AWS_REGION=us-east-1", $"AWS_ACCESS_KEY_ID={User}",
        $"AWS_SECRET_ACCESS_KEY={secret}", "AWS_EC2_METADATA_DISABLED=true", "AWS_CONFIG_FILE=/dev/null",
        "AWS_SHARED_CREDENTIALS_FILE=/dev/null", "no_proxy=127.0.0.1",
        // A request for any other host would end at this server too.
        $"http_proxy=http://127.0.0.1:{_port}", $"https_proxy=http://127.0.0.1:{_port}",
    ];

    public async Task StartAsync()
    {
        // MinIO takes each directory in its folder for a bucket.
        Directory.CreateDirectory(Path.Combine(_folder, "objects", Bucket));
        var program = await CondaTools.InstallAsync("minio", "minio-server");
        _process = ToolProcess.Start(
            "env", "-i", $"HOME={_folder}", $"MINIO_ROOT_USER={User}", $"MINIO_ROOT_PASSWORD={Secret}",
            "MINIO_UPDATE=off", "MINIO_CALLHOME_ENABLE=off", "MINIO_BROWSER=off", program, "server",
            "--quiet", "--address", $"127.0.0.1:{_port}", Path.Combine(_folder, "objects"));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await Waiting.UntilAsync(
            async () =>
            {
                var probe = http.GetStringAsync($"http://127.0.0.1:{_port}/minio/health/cluster");
                await ((Task)probe).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return probe.IsCompletedSuccessfully;
            },
            LiveCluster.ReadyTimeout, () => _process.Errors + _process.Output);
    }

    public async Task KillAsync()
    {
        if (Interlocked.Exchange(ref _process, null) is { } process)
            await process.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
