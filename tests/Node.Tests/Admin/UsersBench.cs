using System.Text;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Node.Tests.Admin;

/// <summary>The controller n1 and another node n2, served, of a cluster with a user for each role.</summary>
internal sealed class UsersBench : IAsyncDisposable
{
    public const string Password = "pw";

    private UsersBench(AdminBench controller, AdminBench other, TestCluster cluster, UserDirectory users) =>
        (Controller, Other, Cluster, Users) = (controller, other, cluster, users);

    public AdminBench Controller { get; }
    public AdminBench Other { get; }
    public required TestSource ControllerSource { get; init; }

    public required TestSource OtherSource { get; init; }

    public TestCluster Cluster { get; }
    public UserDirectory Users { get; }

    public static async Task<UsersBench> StartAsync()
    {
        var cluster = new TestCluster();
        var users = UserDirectory.Alone(AllCommands.Table);
        TestSource[] sources = [new(cluster, 1) { Users = users }, new(cluster, 2) { Users = users }];
        var controller = await AdminBench.StartAsync(sources[0]);
        var other = await AdminBench.StartAsync(sources[1]);
        cluster.Apply(new ReportNode(cluster.State.Nodes[1] with { AdminPort = controller.Server.EndPoint.Port }));
        cluster.Pass(60, heard: [1, 2, 3, 4]);
        cluster.Decide();
        var bench = new UsersBench(controller, other, cluster, users)
        {
            ControllerSource = sources[0],
            OtherSource = sources[1],
        };
        await bench.SetAsync("default", ">secret");
        await bench.SetAsync("viewer", "on", ">" + Password, "+admin|view");
        await bench.SetAsync("operator", "on", ">" + Password, "+admin|operate");
        await bench.SetAsync("saver", "on", ">" + Password, "+admin|backup");
        await bench.SetAsync("app", "on", ">" + Password, "~*", "+@all", "-@dangerous");
        await bench.SetAsync("off", "off", ">" + Password, "+@all");
        return bench;
    }

    /// <summary>Like ACL SETUSER, but with password hashes that are quick to compute.</summary>
    public async Task SetAsync(string name, params string[] rules) => Assert.Null(await Users.ChangeAsync(
        table => (table.With(
            UserRules.Apply(table.Users.GetValueOrDefault(name) ?? new User(name), rules, AllCommands.Table, out _,
                StoredPassword.ForValidation with { Salt = $"{Guid.NewGuid():N}" })!), null)));

    public async Task DeleteAsync(string name) =>
        Assert.Null(await Users.ChangeAsync(table => (table.Without(name), null)));

    /// <param name="login">NAME:PASSWORD; Bearer and a token; or empty.</param>
    public static (string Name, string Value)[] HeadersOf(string login) => login switch
    {
        "" => [],
        _ when login.StartsWith("Bearer ", StringComparison.Ordinal) => [("Authorization", login)],
        _ => [("Authorization", "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(login)))],
    };

    /// <summary>As a page of the other node does.</summary>
    public async Task<SessionView> LogInAsync(string user, string password = Password)
    {
        using var answer = await Other.SendAsync(
            HttpMethod.Post, "/api/v1/session", $$"""{"user":"{{user}}","password":"{{password}}"}""");
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        return await SessionAsync();
    }

    public Task<SessionView> SessionAsync() => Other.GetAsync("/api/v1/session", AdminJson.Default.SessionView);

    public async ValueTask DisposeAsync()
    {
        await Controller.DisposeAsync();
        await Other.DisposeAsync();
    }
}
