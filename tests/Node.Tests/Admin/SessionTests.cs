using System.Net.Http.Headers;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Access;
using ShardStore.Node.Network.Tls;
using ShardStore.Node.Tests.Tls;

namespace ShardStore.Node.Tests.Admin;

/// <summary>Pages that log in: a cookie, and a token with each change.</summary>
public sealed class SessionTests : IAsyncLifetime
{
    private const string Drain = "/api/v1/nodes/n2/drain";
    private UsersBench _bench = null!;

    public async ValueTask InitializeAsync() => _bench = await UsersBench.StartAsync();

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Fact]
    public async Task The_answers_are_those_that_the_dashboard_reads()
    {
        Assert.Equal(
            (200, """{"user":null,"roles":[],"csrf":null,"needsLogin":true}"""),
            await _bench.Other.TextAsync("/api/v1/session"));
        var session = await _bench.LogInAsync("operator");
        Assert.Equal(
            (200, $$"""{"user":"operator","roles":["view","operate"],"csrf":"{{session.Csrf}}","needsLogin":false}"""),
            await _bench.Other.TextAsync("/api/v1/session"));
        await _bench.SetAsync("default", "nopass");
        Assert.Equal(
            (200, """{"user":"default","roles":["view","operate","backup"],"csrf":null,"needsLogin":false}"""),
            await _bench.Other.TextAsync("/api/v1/session"));
    }

    [Fact]
    public async Task A_page_changes_the_cluster_with_its_token_only()
    {
        using var login = await _bench.Other.SendAsync(
            HttpMethod.Post, "/api/v1/session", """{"user":"operator","password":"pw"}""");
        var cookie = Assert.Single(login.Headers.GetValues("Set-Cookie"));
        Assert.Matches(
            "^shardstore-[0-9]+=[0-9a-f]{64}; max-age=43200; path=/; samesite=strict; httponly$", cookie);
        var token = (await _bench.SessionAsync()).Csrf!;
        foreach (var given in new[] { "", "x", new string('0', token.Length) })
        {
            var problem = await _bench.Other.RefusedAsync(
                HttpMethod.Post, Drain, json: null, (AccessGate.TokenHeader, given));
            Assert.Equal((403, "urn:shardstore:csrf"), (problem.Status, problem.Type));
            Assert.Equal(
                $"POST {Drain}: must have the header X-CSRF-Token with the csrf value from GET /api/v1/session",
                problem.Detail);
        }
        Assert.False(_bench.Cluster.State.Nodes[2].Draining);
        using var drained = await _bench.Other.SendAsync(
            HttpMethod.Post, Drain, json: null, (AccessGate.TokenHeader, token));
        Assert.True(drained.IsSuccessStatusCode);
    }

    [Fact]
    public async Task A_cookie_given_by_https_stays_there()
    {
        using var certificates = new TestCertificates();
        await using var store = TlsStore.Open(certificates.OptionsOf("n1"), NullLogger.Instance)!;
        var source = new TestSource(_bench.Cluster, 1) { Users = _bench.Users };
        await using var server = await AdminServer.StartAsync(source, NullLogger.Instance, store);
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = certificates.ClientOptions(name: null) });
        using var body = new StringContent(
            """{"user":"operator","password":"pw"}""", new MediaTypeHeaderValue("application/json"));
        using var answer = await http.PostAsync(new Uri($"https://{server.EndPoint}/api/v1/session"), body);
        Assert.Contains("; secure; ", Assert.Single(answer.Headers.GetValues("Set-Cookie")));
    }

    [Theory]
    [InlineData("Origin", "http://evil.example", "urn:shardstore:foreign-origin")]
    [InlineData("Host", "evil.example", "urn:shardstore:foreign-host")]
    public async Task A_foreign_page_has_no_use_of_cookie_and_token(string header, string value, string type)
    {
        var session = await _bench.LogInAsync("operator");
        var problem = await _bench.Other.RefusedAsync(
            HttpMethod.Post, Drain, json: null, (AccessGate.TokenHeader, session.Csrf!), (header, value));
        Assert.Equal((403, type), (problem.Status, problem.Type));
        Assert.False(_bench.Cluster.State.Nodes[2].Draining);
    }

    [Theory]
    [InlineData("password")]
    [InlineData("off and on")]
    [InlineData("deleted and made again")]
    [InlineData("time")]
    [InlineData("log out")]
    public async Task A_session_ends(string why)
    {
        var session = await _bench.LogInAsync("operator");
        // Other rules are another thing: they hold at once.
        await _bench.SetAsync("operator", "+admin|backup");
        Assert.Equal(["view", "operate", "backup"], (await _bench.SessionAsync()).Roles);
        switch (why)
        {
            case "password":
                await _bench.SetAsync("operator", "<pw", ">newer");
                break;
            case "off and on":
                await _bench.SetAsync("operator", "off");
                await _bench.SetAsync("operator", "on");
                break;
            case "deleted and made again":
                await _bench.DeleteAsync("operator");
                await _bench.SetAsync("operator", "on", ">pw", "+@all");
                break;
            case "time":
                _bench.Cluster.MonotonicMicros += (long)BrowserSessions.Lifetime.TotalMicroseconds;
                break;
            default:
                using (var answer = await _bench.Other.SendAsync(
                    HttpMethod.Delete, "/api/v1/session", json: null, (AccessGate.TokenHeader, session.Csrf!)))
                    Assert.Equal(204, (int)answer.StatusCode);
                break;
        }
        Assert.True((await _bench.SessionAsync()).NeedsLogin);
        var problem = await _bench.Other.RefusedAsync(
            HttpMethod.Post, Drain, json: null, (AccessGate.TokenHeader, session.Csrf!));
        Assert.Equal((401, "urn:shardstore:login"), (problem.Status, problem.Type));
    }

    [Theory]
    [InlineData("""{"user":"operator","password":"wrong"}""", 401,
        "user 'operator': does not exist, is disabled or has a different password")]
    [InlineData("""{"user":"operator","password":null}""", 400, "user, password: must be strings")]
    public async Task A_wrong_login_is_refused(string body, int status, string detail)
    {
        var problem = await _bench.Other.RefusedAsync(HttpMethod.Post, "/api/v1/session", body);
        Assert.Equal((status, detail), (problem.Status, problem.Detail));
    }

    [Fact]
    public async Task A_login_is_short()
    {
        var body = $$"""{"user":"operator","password":"{{new string('x', 20_000)}}"}""";
        Assert.Equal(413, (await _bench.Other.RefusedAsync(HttpMethod.Post, "/api/v1/session", body)).Status);
    }

    [Fact]
    public void The_oldest_page_makes_room_for_the_next()
    {
        using var sessions = new BrowserSessions(_bench.Users.Accounts, _bench.Cluster);
        var account = _bench.Users.Accounts.Find("operator")!;
        var first = sessions.Begin(account, account.User);
        _bench.Cluster.MonotonicMicros += 1_000_000;
        var second = sessions.Begin(account, account.User);
        for (var i = 2; i <= BrowserSessions.CountMax; i++)
            sessions.Begin(account, account.User);
        Assert.Null(sessions.Find(first.Id));
        Assert.Same(second, sessions.Find(second.Id));
    }

    [Fact]
    public async Task All_answers_keep_pages_to_what_this_node_serves()
    {
        foreach (var path in new[] { "/api", "/api/v1/session", "/api/v1/nodes", "/nothing" })
        {
            using var answer = await _bench.Other.SendAsync(HttpMethod.Get, path);
            Assert.Equal(
                "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; "
                + "font-src 'self'; frame-ancestors 'none'; base-uri 'none'; form-action 'self'",
                Assert.Single(answer.Headers.GetValues("Content-Security-Policy")));
            Assert.Equal(["no-referrer"], answer.Headers.GetValues("Referrer-Policy"));
        }
    }
}
