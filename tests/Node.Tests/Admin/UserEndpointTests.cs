using System.Text.Json;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Tests.Admin;

/// <summary>The routes by which backups read and restore users.</summary>
public sealed class UserEndpointTests : IAsyncLifetime
{
    private const string Route = "/api/v1/users";
    private UsersBench _bench = null!;

    public async ValueTask InitializeAsync() => _bench = await UsersBench.StartAsync();

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Fact]
    public async Task Reading_needs_the_backup_role_and_restoring_the_permission_to_set_users()
    {
        const string body = """{"users":{"operator":"on nopass ~* +@all"}}""";
        Assert.Equal(403, (await RefusedAsync(HttpMethod.Get, null, "viewer:pw")).Status);
        Assert.Equal(403, (await RefusedAsync(HttpMethod.Post, body, "saver:pw")).Status);
        Assert.Contains("lacks the permission +acl|setuser",
            (await RefusedAsync(HttpMethod.Post, body, "operator:pw")).Detail);
        Assert.False(_bench.Users.Accounts.Find("operator")!.User.NeedsNoPassword);
        using var read = await _bench.Other.SendAsync(HttpMethod.Get, Route, null, UsersBench.HeadersOf("saver:pw"));
        Assert.Contains("\"viewer\":\"on $pbkdf2-sha256$", await read.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_restore_never_opens_a_protected_cluster()
    {
        using var answer = await _bench.Other.SendAsync(
            HttpMethod.Post, Route, """{"users":{"default":"on nopass ~* +@all","new":"on +get"}}""",
            UsersBench.HeadersOf(":secret"));
        var view = JsonSerializer.Deserialize(
            await answer.Content.ReadAsStringAsync(), AdminJson.Default.UsersRestoredView)!;
        Assert.Equal((1, true), (view.Restored, view.DefaultKept));
        Assert.Equal(new("new", _bench.Users.Accounts.Table.Tell()["new"]), Assert.Single(view.Users!));
        Assert.Null(_bench.Users.Accounts.Open);
        Assert.NotNull(_bench.Users.Accounts.Find("new"));
    }

    [Fact]
    public async Task Invalid_users_change_nothing()
    {
        var version = _bench.Users.Accounts.Version;
        foreach (var users in (string[])["null", """{"a":null}""", """{"a b":"on"}""", """{"a":"on","b":"+"}"""])
            Assert.Equal(400, (await RefusedAsync(HttpMethod.Post, $$"""{"users":{{users}}}""", ":secret")).Status);
        Assert.Equal(version, _bench.Users.Accounts.Version);
    }

    private Task<ProblemView> RefusedAsync(HttpMethod method, string? body, string login) =>
        _bench.Other.RefusedAsync(method, Route, body, UsersBench.HeadersOf(login));
}
