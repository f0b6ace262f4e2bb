using ShardStore.Node;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Resp;

namespace ShardStore.Cli.Access;

/// <summary>Who a tool is at client ports: the same as at admin ports. A class, since a record would print the password
/// with the rest.</summary>
internal sealed class ClientLogin
{
    public ClientLogin(string user, string password) => (User, Password) = (user, password);

    public string User { get; }
    public string Password { get; }

    /// <summary>Null: no login.</summary>
    /// <exception cref="UsageException">The file with the password cannot be read.</exception>
    public static ClientLogin? Read()
    {
        try
        {
            return AdminLogin.Read() is var (user, password) ? new ClientLogin(user, password) : null;
        }
        catch (AdminProblemException unreadable)
        {
            throw new UsageException(unreadable.Message);
        }
    }

    /// <summary>The first words on a connection; one reply answers them.</summary>
    public void Write(RespWriter output)
    {
        output.WriteArrayHeader(3);
        output.WriteBulk("AUTH"u8);
        output.WriteBulk(User);
        output.WriteBulk(Password);
    }
}
