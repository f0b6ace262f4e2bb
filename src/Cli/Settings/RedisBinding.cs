using System.Net;

namespace ShardStore.Cli.Settings;

/// <summary>The options with which Redis limits who can connect.</summary>
internal static class RedisBinding
{
    public static readonly Setting<IPAddress> Bind = new(
        "bind", "addresses", "one IP address, loopback addresses, or a list that contains 0.0.0.0, :: or *",
        "Address of the standalone port. Unless it stands for all addresses, the node's other ports are no longer "
        + "opened on all addresses either.",
        text => Choose(text) is { } address ? new Parsed<IPAddress>(address) : null)
    { DefaultWords = "the address of the cluster port" };

    public static readonly Setting<bool> ProtectedMode = new(
        "protected-mode", "word", "one of yes, no",
        "With yes and without a password, only this machine can connect. With no, others may connect without TLS.",
        text => text.ToUpperInvariant() switch { "YES" => new Parsed<bool>(true), "NO" => new(false), _ => null })
    { DefaultWords = "as SHARDSTORE_ALLOW_REMOTE says" };

    /// <summary>Adds the settings of a node that follow, and returns the address of the standalone port if these
    /// options decide it.</summary>
    public static IPAddress? Translate(
        SettingValues redis, SettingValues node, bool hasPassword, Dictionary<string, string> translated)
    {
        var address = redis.TryGet(Bind, out var given) ? given : null;
        if (redis.TryGet(ProtectedMode, out var isProtected) && !isProtected)
            translated[NodeSettings.AllowRemote.Name] = "true";
        if (isProtected && !hasPassword && (address is null || !IPAddress.IsLoopback(address)))
            address = IPAddress.Loopback;
        if (address is null || IsWildcard(address))
            return address;
        Setting<IPEndPoint>[] others = [NodeSettings.Listen, NodeSettings.PeerListen, NodeSettings.AdminListen];
        foreach (var other in others.Where(other => IsWildcard(node.Get(other).Address)))
            translated[other.Name] = $"{new IPEndPoint(IPAddress.Loopback, node.Get(other).Port)}";
        return address;
    }

    private static bool IsWildcard(IPAddress address) =>
        address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    /// <summary>A port has one address here, and IPv4 is preferred. A leading dash marks an optional address.</summary>
    private static IPAddress? Choose(string text)
    {
        List<IPAddress> addresses = [];
        foreach (var word in text.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var name = word.TrimStart('-') switch
            {
                "*" => "0.0.0.0",
                "::*" => "::",
                "localhost" => "127.0.0.1",
                var other => other,
            };
            if (!IPAddress.TryParse(name, out var address))
                return null;
            addresses.Add(address);
        }
        addresses = [.. addresses.OrderBy(address => address.AddressFamily)];
        return addresses.Find(IsWildcard)
            ?? (addresses.Count == 1 || addresses.TrueForAll(IPAddress.IsLoopback) ? addresses.FirstOrDefault() : null);
    }
}
