using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Node.Tests.Users;

/// <summary>The files that a cluster has its first users from.</summary>
public sealed class UserFilesTests : IDisposable
{
    private const string Sha256OfP = "148de9c5a7a44d19e56cd9ae1a554bf67847afb0c58f6e12fa29ac7ddfca9940";

    private readonly string _path = Path.GetTempFileName();

    [Fact]
    public void An_acl_file_of_redis_is_read()
    {
        File.WriteAllText(_path, $"""
            # made by ACL SAVE
            user default off sanitize-payload resetchannels -@all
            user a on #{Sha256OfP} ~a* resetchannels &ch* -@all +get

            """);
        var table = Read(new AccessOptions { UsersFile = _path });
        Assert.Equal(["a", "default"], table.Users.Keys);
        Assert.False(table.Users["default"].IsOn);
        Assert.True(table.Users["a"].Passwords.Single().IsOf(System.Security.Cryptography.SHA256.HashData("p"u8)));
        Assert.DoesNotContain(Sha256OfP, table.Users["a"].TellRules());
    }

    [Theory]
    [InlineData("usr a on", "line 1: a line must be empty or begin with 'user' and a name")]
    [InlineData("user a on\nuser a off", "line 2: user 'a' is defined twice")]
    [InlineData("user a on +foo",
        "line 1: Error in ACL SETUSER modifier '+foo': Unknown command or category name in ACL")]
    [InlineData("user zoë on\nuser zoë off", "line 2: user 'zoë' is defined twice")]
    [InlineData("user a größe", "line 1: Error in ACL SETUSER modifier 'größe': Syntax error")]
    public void A_wrong_line_is_named(string text, string error)
    {
        File.WriteAllText(_path, text);
        var refused = Assert.Throws<UsageException>(() => Read(new AccessOptions { UsersFile = _path }));
        Assert.Equal($"--users-file '{_path}', {error}", refused.Message);
    }

    [Fact]
    public void The_password_is_the_one_line_of_its_file()
    {
        File.WriteAllText(_path, "secret\n");
        var user = Read(new AccessOptions { PasswordFile = _path }).Users["default"];
        Assert.True(user.Passwords.Single().IsOf(System.Security.Cryptography.SHA256.HashData("secret"u8)));
        Assert.False(user.NeedsNoPassword);
        foreach (var text in new[] { "", "\n", "two\nlines\n" })
        {
            File.WriteAllText(_path, text);
            var refused = Assert.Throws<UsageException>(
                () => Read(new AccessOptions { PasswordFile = _path }));
            Assert.Equal($"--password-file '{_path}': must contain exactly one line, the password", refused.Message);
        }
    }

    [Fact]
    public void A_missing_file_is_named()
    {
        var refused = Assert.Throws<UsageException>(
            () => Read(new AccessOptions { PasswordFile = _path + ".none" }));
        Assert.StartsWith($"--password-file '{_path}.none': cannot be read: ", refused.Message);
    }

    [Theory]
    [InlineData("")]
    [InlineData("# nobody yet\n\n")]
    public void A_users_file_without_users_is_rejected(string text)
    {
        File.WriteAllText(_path, text);
        var refused = Assert.Throws<UsageException>(() => Read(new AccessOptions { UsersFile = _path }));
        Assert.StartsWith($"--users-file '{_path}': defines no users", refused.Message);
    }

    [Fact]
    public void A_byte_order_mark_is_not_part_of_the_password()
    {
        File.WriteAllText(_path, "secret\r\n", new System.Text.UTF8Encoding(true));
        var user = Read(new AccessOptions { PasswordFile = _path }).Default;
        Assert.True(user.Passwords.Single().IsOf(System.Security.Cryptography.SHA256.HashData("secret"u8)));
    }

    [Fact]
    public void Only_real_differences_are_reported()
    {
        var options = new AccessOptions { UsersFile = _path };
        File.WriteAllText(_path, "user default off\nuser same on >a +get\nuser password on >a\nuser extra on");
        var current = Read(options);
        Assert.Empty(UserFiles.Read(options, AllCommands.Table)!.Differences(current));
        File.WriteAllText(_path, "user default off\nuser same on >a +get\nuser password on >b\nuser added on");
        Assert.Equal(["added", "extra", "password"], UserFiles.Read(options, AllCommands.Table)!.Differences(current));
    }

    public void Dispose() => File.Delete(_path);

    private static UserTable Read(AccessOptions options) =>
        UserFiles.Read(options, AllCommands.Table)!.Overwrite(UserTable.Founding);
}
