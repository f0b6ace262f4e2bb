using System.Collections.Immutable;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Hosting;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Tests.Admin;
using ShardStore.Node.Tests.Transport;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Users;

/// <summary>A real node is restarted with other access options than it ran with before.</summary>
[Collection(ClientLoginTests.ProcessLogin)]
[Trait("Category", Categories.Slow)]
public sealed class UserFileSyncTests : IAsyncLifetime
{
    private const string NoLogin = "-NOAUTH Authentication required.";
    private readonly NodeFailures _failures = new();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("shardstore-test-");
    private TestPeer.LineLogger _log = new();
    private NodeRuntime? _node;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Node.Interfaces.Admin.AdminLogin.PasswordFile = null;
        _folder.Delete(recursive: true);
        _failures.Dispose();
    }

    [Fact]
    public async Task A_new_or_changed_password_file_is_applied_and_an_unchanged_one_is_not()
    {
        await RestartAsync(new AccessOptions());
        Assert.Equal("+OK", await CallAsync("acl setuser watcher on >w +ping"));

        await RestartAsync(new AccessOptions { PasswordFile = Write("secret") });
        Assert.Equal(NoLogin, await CallAsync("ping"));
        Assert.Equal("+OK +OK", await CallAsync("auth secret", "auth watcher w"));
        await _log.Until("all nodes now require a login");

        await RestartAsync(new AccessOptions { PasswordFile = Write("other") });
        Assert.StartsWith("-WRONGPASS", await CallAsync("auth secret"));
        Assert.Equal("+OK +OK +OK", await CallAsync("auth watcher w", "auth other", "config set requirepass later"));

        await RestartAsync(new AccessOptions());
        await RestartAsync(new AccessOptions { PasswordFile = Write("other") });
        Assert.Contains("restart one node with --reset-users", await _log.Until("differ from --password-file"));
        Assert.Equal("+OK", await CallAsync("auth later"));
    }

    [Fact]
    public async Task Only_the_changed_lines_of_a_users_file_are_applied()
    {
        const string kept = "user kept on >k +ping\n";
        await RestartAsync(new AccessOptions
        {
            UsersFile = Write($"{kept}user default on >d +@all\nuser changed on >old\nuser removed on >r"),
        });
        Assert.Equal("+OK +OK +OK", await CallAsync("auth d", "acl setuser kept >more", "acl setuser other on"));

        await RestartAsync(new AccessOptions { UsersFile = Write($"{kept}user changed on >new\nuser added on >a") });
        Assert.Equal($"{NoLogin} +OK +OK", await CallAsync("ping", "auth kept more", "auth changed new"));
        Assert.StartsWith("-WRONGPASS", await CallAsync("auth changed old"));
        Assert.Equal(
            "+OK [\"added\", \"changed\", \"default\", \"kept\", \"other\"]", await CallAsync("auth d", "acl users"));
    }

    [Fact]
    public async Task Only_the_changed_options_of_redis_server_replace_what_CONFIG_SET_has_stored()
    {
        await RestartAsync(new AccessOptions { Password = "first" }, maxMemory: "100mb");
        Assert.Equal("+OK +OK +OK", await CallAsync(
            "auth first", "config set maxmemory 10000000 maxmemory-policy allkeys-lru", "config set requirepass set"));

        await RestartAsync(new AccessOptions { Password = "first" }, maxMemory: "100mb");
        Assert.Equal("+OK [\"maxmemory\", \"10000000\"]", await CallAsync("auth set", "config get maxmemory"));
        await _log.Until("--maxmemory 100mb has no effect");

        await RestartAsync(new AccessOptions { Password = "second" }, maxMemory: "500mb");
        Assert.Equal(
            "+OK [\"maxmemory\", \"524288000\"] [\"maxmemory-policy\", \"allkeys-lru\"]",
            await CallAsync("auth second", "config get maxmemory", "config get maxmemory-policy"));
    }

    [Fact]
    public async Task A_users_file_that_is_added_later_closes_the_cluster_or_the_node_does_not_start()
    {
        await RestartAsync(new AccessOptions());
        Assert.Equal("+OK", await CallAsync("acl setuser watcher on >w +ping"));
        await StopAsync();
        Assert.Throws<UsageException>(() => new UserFileSync(
            new AccessOptions { PasswordFile = Path.Combine(_folder.FullName, "missing") }, AllCommands.Table,
            UserTable.Founding, _log));

        await RestartAsync(new AccessOptions { UsersFile = Write("user default off\nuser admin on >a ~* +@all") });
        Assert.Equal($"{NoLogin} +OK +OK", await CallAsync("ping", "auth admin a", "auth watcher w"));
        await _log.Until("for: watcher.");
    }

    [Fact]
    public async Task A_reset_ends_a_lockout()
    {
        await RestartAsync(new AccessOptions { UsersFile = Write("user app on >a +ping") });
        await _log.Until("does not define the default user");
        Assert.Equal("+OK", await CallAsync("acl setuser default -@all >lost"));

        await RestartAsync(new AccessOptions { PasswordFile = Write("new"), ResetUsers = true });
        Assert.Equal("+OK [\"app\", \"default\"]", await CallAsync("auth new", "acl users"));
        await _log.Until("remove --reset-users");

        await RestartAsync(new AccessOptions { UsersFile = Write("user default on >file +@all"), ResetUsers = true });
        Assert.Equal("+OK [\"default\"]", await CallAsync("auth file", "acl users"));
    }

    [Fact]
    public async Task A_node_that_only_the_password_protects_never_runs_without_it()
    {
        await RestartAsync(new AccessOptions { PasswordFile = Write("secret"), IsPasswordRequired = true });
        foreach (var command in (string[])["acl setuser default nopass", "config set requirepass \"\""])
            Assert.StartsWith("+OK -ERR the default user must keep", await CallAsync("auth secret", command));
        Assert.Equal("+OK +OK", await CallAsync("auth secret", "acl setuser app on"));

        // The same change as another node, which lacks the option, would propose it.
        var open = ImmutableSortedDictionary<string, string>.Empty.Add("default", User.Everybody.TellRules());
        var result = new TaskCompletionSource<MetaResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        var core = _node!.Core;
        core.Hosts.First.Post(
            () => core.Meta.Propose(new SetUsers(open, core.Meta.State.Users!.Version), result.SetResult));
        Assert.True((await result.Task).Ok);
        Assert.Equal(NoLogin, await CallAsync("ping"));
        await _log.Until("all nodes now require a login");
    }

    private string Write(string text)
    {
        var path = Path.Combine(_folder.FullName, Path.GetRandomFileName());
        File.WriteAllText(path, text + "\n");
        return path;
    }

    private async Task StopAsync()
    {
        if (_node is not null)
            await _node.DisposeAsync();
        _node = null;
    }

    private async Task RestartAsync(AccessOptions access, string? maxMemory = null)
    {
        await StopAsync();
        _log = new TestPeer.LineLogger();
        var options = TestCluster.OptionsOf("n1", _folder.CreateSubdirectory("n1").FullName) with { Access = access };
        if (maxMemory is not null)
            options = options with { Parameters = new Dictionary<string, string> { ["maxmemory"] = maxMemory } };
        _node = await NodeRuntime.StartAsync(options, _failures.Environment with { Loggers = new OneLogger(_log) });
        var began = Stopwatch.GetTimestamp();
        while (!_node.IsReady() || !_node.Resp.State.Users.IsCurrent || !_node.ChangedOptions.IsApplied)
        {
            Assert.True(Stopwatch.GetElapsedTime(began) < TimeSpan.FromSeconds(60), string.Join('\n', _log.Lines));
            await Task.Delay(20);
        }
    }

    private async Task<string> CallAsync(params string[] commands)
    {
        using var client = await RespClient.ConnectAsync(_node!.Resp.EndPoint);
        return string.Join(' ', commands.Select(command => client.Call(command)));
    }

    private sealed class OneLogger(ILogger log) : ILoggerFactory
    {
        public ILogger CreateLogger(string categoryName) => log;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose()
        {
            // The test owns the logger.
        }
    }
}
