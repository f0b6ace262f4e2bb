using System.Net;
using System.Text.Json;
using ShardStore.Cli.Tests;
using ShardStore.Node;
using ShardStore.Node.Hosting;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cli.Tests.Backup;

/// <summary>`ctl restore` into a node of this process, from a backup made by hand.</summary>
[Trait("Category", Categories.Slow)]
public sealed class RestoreTests : IAsyncLifetime
{
    private const long FarEndMs = 2_208_988_800_000;
    private static readonly byte[] Grown = [.. Enumerable.Range(0, 34 << 20).Select(i => (byte)(i % 251))];
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private readonly NodeFailures _failures = new();
    private readonly SampleStore _store = new();
    private NodeRuntime _node = null!;
    private readonly int _port = Ports.Free(1)[0];
    private readonly int _adminPort = Ports.Free(1)[0];

    private string Directory => Path.Combine(_store.Folder, "backup");

    public async ValueTask InitializeAsync() => await StartAsync(diskReserveMb: 128);

    private async Task StartAsync(int diskReserveMb)
    {
        var options = TestCluster.OptionsOf("n1", Path.Combine(_store.Folder, "n1")) with
        {
            Listen = new IPEndPoint(IPAddress.Loopback, _port),
            Announce = new HostPort("127.0.0.1", _port),
            DiskReserveMb = diskReserveMb,
            AdminListen = new IPEndPoint(IPAddress.Loopback, _adminPort),
            AnnounceAdminPort = _adminPort,
        };
        System.IO.Directory.CreateDirectory(options.Dir);
        _node = await NodeRuntime.StartAsync(options, _failures.Environment);
        await Waiting.UntilAsync(() => _node.IsReady(), Deadline, () => "the node is not ready");
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _store.Dispose();
        _failures.Dispose();
    }

    [Fact]
    public async Task Keys_whose_time_is_over_are_counted_and_not_written_others_keep_their_end()
    {
        _store.Put("over", [1], expireAtMs: 1_000_000_000_000);
        _store.Put("ends", [2, 0, 255], FarEndMs);
        _store.Put("stays", new byte[900_000]);
        _store.Put("more than one command carries", Grown, FarEndMs);
        _store.Store.Put(ShardStore.Storage.KeySpace.Session, "a lane"u8, [3], 0, 99 << 12);
        using (var source = _store.Checkpoint())
            await SampleBackup.WriteAsync(Directory, source);

        var run = await RestoreAsync("--verify", "--json");

        Assert.True(run.ExitCode == 0, run.Errors);
        using var report = JsonDocument.Parse(run.Output);
        Assert.Equal((3, 1, 3), (Number(report, "keysWritten"), Number(report, "keysExpired"),
            Number(report, "keysReadBack")));
        using var client = await RespClient.ConnectAsync(_port);
        Safety.Reply(":3", client.Call("DBSIZE"), "the number of restored keys");
        Assert.Equal($":{FarEndMs}", client.Call("PEXPIRETIME ends"));
        Assert.Equal(":900000", client.Call("STRLEN stays"));
        Assert.Equal(":-1", client.Call("PEXPIRETIME stays"));
    }

    [Fact]
    public async Task A_refused_write_ends_the_restore_and_says_why()
    {
        _store.Put("key", [1]);
        using (var source = _store.Checkpoint())
            await SampleBackup.WriteAsync(Directory, source);
        await _node.DisposeAsync();
        // More than any disk has free.
        await StartAsync(diskReserveMb: int.MaxValue);
        var run = await RestoreAsync();
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("MISCONF the disk of node n1 is nearly full", run.Errors);
        Assert.Empty(System.IO.Directory.GetDirectories(_store.Folder, "shardstore-restore-*"));
    }

    [Fact]
    public async Task Users_and_policy_are_backed_up_and_restored_only_on_request()
    {
        using var client = await RespClient.ConnectAsync(_port);
        Assert.Equal("+OK", client.Call("acl setuser app on >pw ~app:* +get +hlen"));
        await SetModeAsync("off");
        var backup = await CtlAsync("backup", "--to", Directory);
        Assert.Contains("includes 2 users and the balancing policy", backup);
        var file = new FileInfo(System.IO.Directory.GetFiles(Directory, "metadata-*").Single());
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, file.UnixFileMode);
        var rules = client.Call("acl getuser app");
        Assert.Equal(":1+OK", client.Call("acl deluser app") + client.Call("acl setuser newer on"));
        await SetModeAsync("reactive");

        Assert.Contains("users were not restored; use --with-users", (await RestoreAsync()).Output);
        Assert.Equal("nil", client.Call("acl getuser app"));
        Assert.Contains("\"reactive\"", await CtlAsync("policy", "get"));

        Assert.Contains("restored 2 users", (await RestoreAsync("--with-users", "--with-policy", "--verify")).Output);
        Assert.Equal(rules, client.Call("acl getuser app"));
        Assert.Equal("[\"app\", \"default\", \"newer\"]", client.Call("acl users"));
        Assert.Equal("+OK", client.Call("auth app pw"));
        Assert.Contains("\"mode\": \"off\"", await CtlAsync("policy", "get"));

        await File.WriteAllTextAsync(
            file.FullName, (await File.ReadAllTextAsync(file.FullName)).Replace("~app:*", "~*"));
        Assert.Contains("is corrupt or was edited", (await RestoreAsync("--with-users")).Errors);
    }

    [Fact]
    public async Task A_backup_of_an_earlier_release_says_that_it_has_no_users()
    {
        _store.Put("key", [1]);
        using (var source = _store.Checkpoint())
            await SampleBackup.WriteAsync(Directory, source);
        var refused = await RestoreAsync("--with-users");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("contains no users and no policy", refused.Errors);
        var run = await RestoreAsync();
        Assert.Equal(0, run.ExitCode);
        Assert.Contains("this backup contains no users and no policy", run.Output);
    }

    private async Task SetModeAsync(string mode)
    {
        var path = Path.Combine(_store.Folder, "policy.json");
        await File.WriteAllTextAsync(path, $$"""{"format": 1, "mode": "{{mode}}"}""");
        await CtlAsync("policy", "set", path);
    }

    private async Task<string> CtlAsync(params string[] arguments)
    {
        var run = await CliRun.OfAsync(["ctl", "--admin", $"http://{_node.Admin!.EndPoint}", .. arguments]);
        Assert.True(run.ExitCode == 0, run.Errors);
        return run.Output;
    }

    private Task<CliRun> RestoreAsync(params string[] more) => CliRun.OfAsync(
    [
        "ctl", "--admin", $"http://{_node.Admin!.EndPoint}", "restore", "--from", Directory, "--temp", _store.Folder,
        .. more,
    ]);

    private static long Number(JsonDocument report, string name) => report.RootElement.GetProperty(name).GetInt64();
}
