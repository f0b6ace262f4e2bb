using System.Text;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Tls;

/// <summary>A certificate opens the port, not the data.</summary>
public sealed class TlsUserTests : IDisposable
{
    private const string NoUser = "-WRONGPASS invalid username-password pair or user is disabled.";
    private const string NoCommand = "-NOPERM this user has no permissions to run the '";
    private const string Aborted = "-EXECABORT Transaction discarded because of previous errors.";

    private readonly TestCertificates _certificates = new();

    public void Dispose() => _certificates.Dispose();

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
