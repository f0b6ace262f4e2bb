using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Integrations;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Node.Tests.Admin;

/// <summary>Who may ask the admin API for what, and what the others are told.</summary>
public sealed class LoginTests : IAsyncLifetime
{
    private const string Drain = "POST /api/v1/nodes/n2/drain";
    private const string Login = "urn:shardstore:login";
    private const string Role = "urn:shardstore:role";
    private const string WayIn = "needs a login as a user of this cluster: HTTP Basic, or Bearer with USER.PASSWORD";
    private const string NotThat = "does not exist, is disabled or has a different password";
    private UsersBench _bench = null!;

    public async ValueTask InitializeAsync() => _bench = await UsersBench.StartAsync();

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Theory]
    [InlineData("GET /metrics", "", 401, Login, "GET /metrics: " + WayIn)]
    [InlineData("GET /api/v1/nodes", "", 401, Login, "GET /api/v1/nodes: " + WayIn)]
    [InlineData(Drain, "", 401, Login, Drain + ": " + WayIn)]
    [InlineData(Drain, "operator:wrong", 401, Login, "user 'operator': " + NotThat)]
    [InlineData(Drain, "nobody:pw", 401, Login, "user 'nobody': " + NotThat)]
    [InlineData(Drain, "off:pw", 401, Login, "user 'off': " + NotThat)]
    [InlineData(Drain, ":wrong", 401, Login, "user 'default': " + NotThat)]
    [InlineData(Drain, "Bearer operator.wrong", 401, Login, "user 'operator': " + NotThat)]
    [InlineData(Drain, "Bearer pw", 401, Login,
        "Authorization: must be Basic with a user and a password, or Bearer with USER.PASSWORD")]
    [InlineData(Drain, "viewer:pw", 403, Role, Drain + ": needs the role operate, which user 'viewer' does not have; "
        + "grant it with ACL SETUSER viewer +admin|operate")]
    [InlineData(Drain, "saver:pw", 403, Role, Drain + ": needs the role operate, which user 'saver' does not have; "
        + "grant it with ACL SETUSER saver +admin|operate")]
    [InlineData("GET /api/v1/shards/1/backup", "operator:pw", 403, Role, "GET /api/v1/shards/1/backup: needs the role "
        + "backup, which user 'operator' does not have; grant it with ACL SETUSER operator +admin|backup")]
    [InlineData("GET /api/v1/nodes", "app:pw", 403, Role, "GET /api/v1/nodes: needs the role view, which user 'app' "
        + "does not have; grant it with ACL SETUSER app +admin|view")]
    public async Task Refused(string request, string login, int status, string type, string detail)
    {
        var (method, path) = (request.Split(' ')[0], request.Split(' ')[1]);
        var problem = await _bench.Other.RefusedAsync(
            new HttpMethod(method), path, json: null, UsersBench.HeadersOf(login));
        Assert.Equal((status, type, detail), (problem.Status, problem.Type, problem.Detail));
        Assert.False(_bench.Cluster.State.Nodes[2].Draining);
    }

    [Theory]
    [InlineData("GET /metrics", "viewer:pw", 200)]
    [InlineData("GET /metrics", "Bearer viewer.pw", 200)]
    [InlineData("GET /api/v1/nodes", "operator:pw", 200)]
    [InlineData("GET /api/v1/nodes", "saver:pw", 200)]
    [InlineData(Drain, "operator:pw", 200)]
    [InlineData(Drain, "default:secret", 200)]
    [InlineData(Drain, ":secret", 200)]
    [InlineData("GET /api/v1/shards/1/backup", "saver:pw", 503)]
    [InlineData("GET /healthz", "", 200)]
    [InlineData("GET /readyz", "", 200)]
    [InlineData("GET /startedz", "", 200)]
    [InlineData("GET /", "", 200)]
    [InlineData("GET /dashboard.js", "", 200)]
    [InlineData("GET /api", "", 200)]
    [InlineData("GET /healthz", "viewer:wrong", 200)]
    public async Task Answered(string request, string login, int status)
    {
        using var answer = await _bench.Other.SendAsync(
            new HttpMethod(request.Split(' ')[0]), request.Split(' ')[1], json: null, UsersBench.HeadersOf(login));
        Assert.Equal(status, (int)answer.StatusCode);
    }

    [Fact]
    public async Task A_token_ends_with_its_password()
    {
        const string request = "/api/v1/nodes";
        await _bench.SetAsync("viewer", ">another");
        using (var before = await SendAsync(request, "Bearer viewer.another"))
            Assert.True(before.IsSuccessStatusCode);
        var listed = _bench.Users.Accounts.Find("viewer")!.User.Passwords.Select(password => $"!{password}").ToArray();
        await _bench.SetAsync("viewer", listed[1]);
        using var after = await SendAsync(request, "Bearer viewer.another");
        using var other = await SendAsync(request, "Bearer viewer.pw");
        Assert.Equal((401, 200), ((int)after.StatusCode, (int)other.StatusCode));
    }

    [Fact]
    public async Task Browsers_are_not_made_to_ask_for_a_password_themselves()
    {
        using var tool = await _bench.Other.SendAsync(HttpMethod.Get, "/api/v1/nodes");
        using var page = await _bench.Other.SendAsync(
            HttpMethod.Get, "/api/v1/nodes", json: null, ("Sec-Fetch-Mode", "cors"));
        Assert.Equal("Basic realm=\"ShardStore\"", tool.Headers.WwwAuthenticate.ToString());
        Assert.Empty(page.Headers.WwwAuthenticate);
    }

    [Fact]
    public async Task The_controller_knows_for_whom_another_node_asks()
    {
        using var view = await SendAsync("/api/v1/forecasts", "viewer:pw");
        Assert.True(view.IsSuccessStatusCode, await view.Content.ReadAsStringAsync());
        const string approve = "/api/v1/recommendations/1/approve";
        var allowed = await _bench.Other.RefusedAsync(
            HttpMethod.Post, approve, json: null, UsersBench.HeadersOf("operator:pw"));
        Assert.Equal("urn:shardstore:unknown-recommendation", allowed.Type);
        var forged = await _bench.Controller.RefusedAsync(
            HttpMethod.Post, approve, json: null, (ControllerRelay.Header, "n2"), (ControllerRelay.TicketHeader, "1"));
        Assert.Equal(
            (401, "node 'n2': is not a member, or did not forward this request"), (forged.Status, forged.Detail));
    }

    [Fact]
    public async Task A_node_may_ask_the_controller_about_itself()
    {
        var source = new TestSource(_bench.Cluster, 2) { Users = _bench.Users };
        using var relay = new ControllerRelay("n2");
        var reading = new ClusterReading(source, _bench.Cluster.ViewOf(2));
        var outlook = await new OwnOutlook(source, relay).ReadAsync(reading, CancellationToken.None);
        Assert.Equal("n2", outlook?.Node);
    }

    [Fact]
    public async Task Refusals_are_in_the_log_and_counted()
    {
        using (var wrong = await SendAsync("/api/v1/nodes", "viewer:wrong"))
            Assert.Equal(401, (int)wrong.StatusCode);
        using (var missing = await SendAsync("/api/v1/nodes", "app:pw"))
            Assert.Equal(403, (int)missing.StatusCode);
        Assert.Equal(
            [(RefusalKind.Command, "admin|view", "app"), (RefusalKind.Login, "auth", "viewer")],
            _bench.Users.Log.Entries.Select(entry => (entry.Kind, entry.About, entry.User)));
        Assert.All(_bench.Users.Log.Entries, entry => Assert.Contains("name=admin-api", entry.Client));
        using var metrics = await SendAsync("/metrics", "viewer:pw");
        Assert.Contains(
            "shardstore_admin_logins_refused_total 1\n", await metrics.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Where_no_password_is_needed_nothing_is_asked()
    {
        await _bench.SetAsync("default", "nopass");
        using var drained = await _bench.Other.SendAsync(
            HttpMethod.Post, "/api/v1/nodes/n2/drain", json: null, ("Authorization", "Basic of-a-proxy"));
        Assert.True(drained.IsSuccessStatusCode);
        using var relayed = await _bench.Other.SendAsync(HttpMethod.Get, "/api/v1/forecasts");
        Assert.True(relayed.IsSuccessStatusCode);
        // Its rules hold all the same.
        await _bench.SetAsync("default", "-admin", "+admin|view");
        var refused = await _bench.Other.RefusedAsync(HttpMethod.Post, "/api/v1/nodes/n2/drain");
        Assert.Equal(Role, refused.Type);
        using var operated = await _bench.Other.SendAsync(
            HttpMethod.Delete, "/api/v1/nodes/n2/drain", json: null, UsersBench.HeadersOf("operator:pw"));
        Assert.True(operated.IsSuccessStatusCode);
    }

    private Task<HttpResponseMessage> SendAsync(string path, string login) =>
        _bench.Other.SendAsync(HttpMethod.Get, path, json: null, UsersBench.HeadersOf(login));
}
