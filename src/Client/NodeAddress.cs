using System.Globalization;
using System.Net;

namespace ShardStore.Client;

/// <summary>Where a node listens for clients.</summary>
/// <param name="Host">Name or IP address; IPv6 without brackets.</param>
/// <param name="Port">TCP port, 1 to 65535.</param>
public readonly record struct NodeAddress(string Host, int Port)
{
    /// <summary>Where a node listens that was not told otherwise.</summary>
    public const int DefaultPort = 7001;

    /// <summary>The name under which the address was found, if its certificate bears that; null for
    /// <see cref="Host"/>. It makes no other node of it.</summary>
    internal string? CommonName { get; init; }

    internal bool IsNumeric => IPAddress.TryParse(Host, out _);

    /// <summary>True for the same host and port.</summary>
    /// <param name="other">The address to compare with.</param>
    public bool Equals(NodeAddress other) => Port == other.Port && Host == other.Host;

    /// <summary>That of host and port.</summary>
    public override int GetHashCode() => HashCode.Combine(Host, Port);

    /// <summary>Parses <c>host:port</c>. An IPv6 host may stand in brackets, <c>redis://</c> or <c>tcp://</c> in front,
    /// and without a port it is <see cref="DefaultPort"/>.</summary>
    /// <param name="text">The text, for example <c>10.0.0.5:7001</c>.</param>
    /// <exception cref="ArgumentException">The text has no host, or a port outside 1 to 65535.</exception>
    public static NodeAddress Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var rest = WithoutScheme(text.Trim());
        if (TryParse(rest, out var address) && IsHost(address.Host))
            return address;
        var host = rest.Trim("[]").ToString();
        if (IsHost(host))
            return new NodeAddress(host, DefaultPort);
        throw new ArgumentException(
            $"endpoint '{Credentials.Hide(text)}' is not host:port with a port from 1 to 65535", nameof(text));
    }

    /// <summary>As <see cref="Parse"/>, but false instead of an exception, and the host may be empty: servers say
    /// <c>:7001</c> for "the host that you dialled, port 7001".</summary>
    /// <param name="text">The text to parse.</param>
    /// <param name="address">The address, when the result is true.</param>
    public static bool TryParse(ReadOnlySpan<char> text, out NodeAddress address)
    {
        address = default;
        // The last colon: an IPv6 address has colons of its own.
        var colon = text.LastIndexOf(':');
        if (colon < 0 || !int.TryParse(text[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture,
            out var port) || port is < 1 or > 65535)
            return false;
        address = new NodeAddress(text[..colon].Trim("[]").ToString(), port);
        return true;
    }

    private static ReadOnlySpan<char> WithoutScheme(string text)
    {
        foreach (var scheme in (ReadOnlySpan<string>)["redis://", "tcp://"])
        {
            if (text.StartsWith(scheme, StringComparison.OrdinalIgnoreCase))
                return text.AsSpan(scheme.Length).TrimEnd('/');
        }
        return text;
    }

    private static bool IsHost(string text) => Uri.CheckHostName(text) != UriHostNameType.Unknown;

    /// <summary>The address as <c>host:port</c>.</summary>
    public override string ToString() => Host.Contains(':') ? $"[{Host}]:{Port}" : $"{Host}:{Port}";
}
