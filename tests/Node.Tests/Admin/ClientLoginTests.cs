using ShardStore.Node.Interfaces.Admin;

namespace ShardStore.Node.Tests.Admin;

/// <summary>What programs say of themselves to admin ports, and what they tell people when that is not enough.
/// </summary>
[Collection(ProcessLogin)]
public sealed class ClientLoginTests : IAsyncLifetime
{
    /// <summary>The tests that set <see cref="AdminLogin"/>, which the whole process shares.</summary>
    public const string ProcessLogin = "process login";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("shardstore-test-");
    private UsersBench _bench = null!;

    public async ValueTask InitializeAsync() => _bench = await UsersBench.StartAsync();

    public async ValueTask DisposeAsync()
    {
        (AdminLogin.User, AdminLogin.PasswordFile) = (null, null);
        _folder.Delete(recursive: true);
        await _bench.DisposeAsync();
    }

    [Fact]
    public async Task A_file_with_the_password_is_enough()
    {
        var root = new Uri($"http://{_bench.Other.Server.EndPoint}");
        using var client = new AdminClient(root);
        var refused = await Assert.ThrowsAsync<AdminProblemException>(AskAsync);
        Assert.Equal($"{root} needs a login; specify a password file with --password-file FILE or "
            + "SHARDSTORE_PASSWORD_FILE, and a user other than default with --user NAME or SHARDSTORE_USER",
            refused.Message);
        Assert.True(refused.IsFinal);

        AdminLogin.PasswordFile = FileOf("secret\n");
        Assert.NotEmpty(await AskAsync());
        AdminLogin.User = "viewer";
        refused = await Assert.ThrowsAsync<AdminProblemException>(AskAsync);
        Assert.Equal("user 'viewer': does not exist, is disabled or has a different password", refused.Message);
        AdminLogin.PasswordFile = FileOf(UsersBench.Password);
        Assert.NotEmpty(await AskAsync());
        // Others could read it on its way there.
        var far = new Uri("http://10.0.0.1:8001/");
        Assert.Null(AdminLogin.HeaderFor(far));
        Assert.Equal($"{far} needs a login, but passwords are not sent to other machines without encryption; start the "
            + "node with --tls-admin", AdminLogin.HelpFor(far, refused.Message));

        Task<string> AskAsync() => client.GetAsync("nodes", CancellationToken.None);
    }

    private string FileOf(string password)
    {
        var path = Path.Combine(_folder.FullName, password.Trim());
        File.WriteAllText(path, password);
        return path;
    }
}
