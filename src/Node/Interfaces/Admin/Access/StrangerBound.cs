using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Node.Interfaces.Admin.Access;

/// <summary>Where a login is needed, an address has few connections that have shown none: all of them together would
/// keep the operators out.</summary>
internal sealed class StrangerBound(UserDirectory users)
{
    public const int PerAddressMax = 64;

    private readonly Strangers _strangers = new();

    public async Task RunAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var address = (connection.RemoteEndPoint as IPEndPoint)?.Address.ToString() ?? "?";
        using var stranger = new Stranger(_strangers, address);
        if (users.Accounts.Open is null && _strangers.CountOf(address) > PerAddressMax)
        {
            // The client may connect again as soon as it sees the reset.
            stranger.Dispose();
            connection.Abort(new ConnectionAbortedException($"more than {PerAddressMax} connections without a login"));
            return;
        }
        connection.Items[typeof(Stranger)] = stranger;
        await next(connection);
    }

    /// <summary>A request of the connection has logged in.</summary>
    public static void Release(HttpContext http)
    {
        if (http.Features.Get<IConnectionItemsFeature>()?.Items.TryGetValue(typeof(Stranger), out var found) == true)
            ((Stranger)found!).Dispose();
    }

    /// <summary>Counted until it logs in or ends.</summary>
    private sealed class Stranger : IDisposable
    {
        private readonly Strangers _all;
        private readonly string _address;
        private int _hasLeft;

        public Stranger(Strangers all, string address)
        {
            (_all, _address) = (all, address);
            all.Enter(address);
        }

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _hasLeft, 1) == 0)
                _all.Leave(_address);
        }
    }
}
