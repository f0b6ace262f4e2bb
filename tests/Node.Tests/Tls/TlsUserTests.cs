using System.Text;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Tls;

/// <summary>A certificate opens the port, and logs a user in only on request.</summary>
public sealed class TlsUserTests : IDisposable
{
    private const string NoUser = "-WRONGPASS invalid username-password pair or user is disabled.";
    private const string NoCommand = "-NOPERM this user has no permissions to run the '";
    private const string Aborted = "-EXECABORT Transaction discarded because of previous errors.";

    private readonly TestCertificates _certificates = new();

    public void Dispose() => _certificates.Dispose();

    [Theory]
    [InlineData(CertificateUser.Cn, "client", "on", "$6")]
    [InlineData(CertificateUser.Cn, "client", "off", "-NOAUTH")]
    [InlineData(CertificateUser.Cn, "n1", "on", "-NOAUTH")]
    [InlineData(CertificateUser.Cn, null, "on", "-NOAUTH")]
    [InlineData(CertificateUser.Cn, "expired", "on", "-DENIED")]
    [InlineData(CertificateUser.Off, "client", "on", "-NOAUTH")]
    public async Task A_verified_certificate_logs_in_the_enabled_user_with_its_name(
        CertificateUser setting, string? certificate, string state, string answer)
    {
        _certificates.IssueExpired("expired");
        await using var front = TlsFront.Start(_certificates, TlsDemand.Optional, setting);
        using var admin = await RespClient.ConnectAsync(front.PlainPort);
        Assert.Equal(["+OK", "+OK", "+OK"], admin.Pipeline(
            $"acl setuser client {state} +acl|whoami", "acl setuser expired on +@all", "acl setuser default >pw"));

        await using var client = await front.ConnectAsync(_certificates.ClientOptions(certificate));
        using var reader = new StreamReader(client);
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        await client.WriteAsync("acl whoami\r\n"u8.ToArray());
        Assert.StartsWith(answer, await reader.ReadLineAsync(deadline.Token));
        if (answer != "$6")
            return;
        Assert.Equal("client", await reader.ReadLineAsync(deadline.Token));
        Assert.Equal(":1", admin.Call("acl deluser client"));
        Assert.Null(await reader.ReadLineAsync(deadline.Token));
    }

    [Fact]
    public async Task Who_comes_over_tls_is_told_what_its_user_may_not()
    {
        await using var front = TlsFront.Start(_certificates);
        using (var admin = await RespClient.ConnectAsync(front.PlainPort))
        {
            Assert.Equal("+OK", admin.Call("acl setuser gone off >pw +@all ~*"));
            Assert.Equal("+OK", admin.Call("acl setuser app on >pw ~b* +@transaction -watch +get +acl|whoami"));
        }
        await using var client = await front.ConnectAsync(_certificates.ClientOptions("client"));
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        foreach (var (command, answer) in new[]
        {
            ("auth gone pw", NoUser),
            ("auth app pw", "+OK"),
            ("acl whoami", "$3\r\napp"),
            ("scan 0", NoCommand + "scan' command"),
            ("watch b", NoCommand + "watch' command"),
            ("multi", "+OK"),
            ("get b", "+QUEUED"),
            ("set b 1", NoCommand + "set' command"),
            ("exec", Aborted),
        })
        {
            await client.WriteAsync(Encoding.ASCII.GetBytes(command + "\r\n"));
            var bytes = new byte[answer.Length + 2];
            await client.ReadExactlyAsync(bytes, deadline.Token);
            Assert.Equal(answer + "\r\n", Encoding.ASCII.GetString(bytes));
        }
    }
}
