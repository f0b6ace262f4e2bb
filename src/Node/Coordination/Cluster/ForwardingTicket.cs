using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>A request that a node of this process passes on, and for whom. The node that gets it asks back, by the
/// connections of the nodes among themselves: so it knows who asks, and no password and no key goes by the admin port.
/// Any thread.</summary>
internal sealed class ForwardingTicket : IDisposable
{
    private const int TicketDigits = 32;
    private static readonly ConcurrentDictionary<string, ForwardingTicket> s_underWay = new(StringComparer.Ordinal);
    private readonly string _request;
    private readonly string _user;

    private ForwardingTicket(string request, string user)
    {
        (_request, _user) = (request, user);
        s_underWay[Ticket] = this;
    }

    /// <summary>Good once, for this request, while it is under way.</summary>
    public string Ticket { get; } = RandomNumberGenerator.GetHexString(TicketDigits, lowercase: true);

    /// <param name="request">Method and path.</param>
    /// <param name="user">Who has asked; empty: the node itself.</param>
    public static ForwardingTicket Begin(string request, string user) => new(request, user);

    /// <summary>The user of a ticket; null when there is none for that request.</summary>
    public static string? Redeem(string ticket, string request) =>
        s_underWay.TryRemove(ticket, out var found) && found._request == request ? found._user : null;

    public void Dispose() => s_underWay.TryRemove(Ticket, out _);
}
