using System.Text;

namespace ShardStore.Node.Shards.Routing;

/// <summary>Adapts a notification that was written for all clients to those that use TLS.</summary>
internal static class SecurePorts
{
    /// <summary>Replaces each bulk string that is the address of a node.</summary>
    public static byte[] In(byte[] message, ShardMap map)
    {
        var text = Encoding.UTF8.GetString(message);
        foreach (var node in map.Nodes)
            text = text.Replace(Bulk(PlaceOf(node)), Bulk(SecurePlaceOf(node)), StringComparison.Ordinal);
        return Encoding.UTF8.GetBytes(text);
    }

    private static string PlaceOf(NodeEntry node) => $"{node.Host}:{node.Port}";

    private static string SecurePlaceOf(NodeEntry node) => $"{node.Host}:{node.TlsPort}";

    private static string Bulk(string text) => $"${Encoding.UTF8.GetByteCount(text)}\r\n{text}\r\n";
}
