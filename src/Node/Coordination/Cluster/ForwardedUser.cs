using System.Text;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>What nodes say to each other about for whom one of them has passed a request on.</summary>
internal static class ForwardedUser
{
    public static ControlRequest Question(string ticket, string request) => new()
    {
        Id = 0,
        Kind = ControlKind.TellAsker,
        Arguments = [Encoding.UTF8.GetBytes(ticket), Encoding.UTF8.GetBytes(request)],
    };

    public static ControlReply Answer(ControlRequest question)
    {
        var user = question.Arguments is [var ticket, var request]
            ? ForwardingTicket.Redeem(Encoding.UTF8.GetString(ticket), Encoding.UTF8.GetString(request)) : null;
        return new ControlReply
        {
            Id = question.Id,
            Ok = true,
            Index = user is null ? 0UL : 1,
            Reply = Encoding.Latin1.GetBytes(user ?? ""),
        };
    }

    /// <summary>Null when the ticket was not good.</summary>
    /// <exception cref="TimeoutException">The node did not say.</exception>
    public static string? Read(ControlReply reply) => !reply.Ok ? throw new TimeoutException(reply.Error)
        : reply.Index == 1 ? Encoding.Latin1.GetString(reply.Reply) : null;
}
