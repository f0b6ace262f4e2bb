using System.Net;
using DnsClient;
using DnsClient.Protocol;
using DnsResponseCode = DnsClient.DnsResponseCode;
using SrvRecord = DnsClient.Protocol.SrvRecord;

namespace ShardStore.Discovery;

/// <summary>Queries SRV records, and addresses from a given server. <see cref="DnsResolver"/> always waits 3 s for a
/// server, which is longer than a whole lookup may take, so it could not recover from a lost packet.</summary>
internal static class NameServers
{
    /// <summary>A question that is lost is repeated once within the patience of who asks.</summary>
    private static readonly TimeSpan s_timeout = AddressSource.Patience * 0.4;

    public static async Task<IEnumerable<SrvRecord>> ServicesAsync(
        AddressSource source, DnsTarget target, CancellationToken stop)
    {
        var client = ClientOf(source, target.Server);
        return (await AskAsync(source, client, target.Name, QueryType.SRV, stop).ConfigureAwait(false)).SrvRecords();
    }

    public static async Task<IEnumerable<IPAddress>> AddressesAsync(
        AddressSource source, IPEndPoint server, string name, CancellationToken stop)
    {
        var client = ClientOf(source, server);
        var answers = await Task.WhenAll(
            AskAsync(source, client, name, QueryType.A, stop), AskAsync(source, client, name, QueryType.AAAA, stop))
            .ConfigureAwait(false);
        return answers.SelectMany(records => records.AddressRecords()).Select(record => record.Address);
    }

    private static async Task<IReadOnlyList<DnsResourceRecord>> AskAsync(
        AddressSource source, LookupClient client, string name, QueryType type, CancellationToken stop)
    {
        try
        {
            var answer = await client.QueryAsync(name, type, cancellationToken: stop).ConfigureAwait(false);
            return answer.HasError ? throw new IOException($"{source}: {answer.ErrorMessage}") : answer.Answers;
        }
        catch (DnsResponseException failure)
        {
            // The package's text has a number that changes each time.
            var reason = failure.Code == DnsResponseCode.ConnectionTimeout ? "no DNS server "
                + "responded" : failure.Message;
            throw new IOException($"{source}: {reason}", failure);
        }
    }

    /// <summary>A new one each time, which knows the machine's name servers of today and no earlier answers.</summary>
    private static LookupClient ClientOf(AddressSource source, IPEndPoint? server)
    {
        NameServer[] servers = server is null
            ? [.. NameServer.ResolveNameServers(skipIPv6SiteLocal: true, fallbackToGooglePublicDns: false)]
            : [server];
        if (servers.Length == 0)
            throw new IOException($"{source}: no DNS server is configured on this machine");
        return new LookupClient(new LookupClientOptions(servers)
        {
            UseCache = false,
            Timeout = s_timeout,
            Retries = 1,
        });
    }
}
