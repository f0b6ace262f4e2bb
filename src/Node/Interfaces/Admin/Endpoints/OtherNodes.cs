using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Repeats a request on all other nodes, on behalf of the same user.</summary>
internal static class OtherNodes
{
    /// <summary>Returns their answers, and the names of the nodes that gave none. A request that another node has
    /// forwarded is not forwarded again.</summary>
    public static async Task<(T[] Answers, string[] Missing)> AskAsync<T>(
        AdminContext context, HttpContext http, ClusterReading reading, JsonTypeInfo<T> type)
        where T : class
    {
        if (http.Request.Headers.ContainsKey(ControllerRelay.Header))
            return ([], []);
        var asked = await Task.WhenAll(reading.View.Nodes.Where(node => node.Number != reading.SelfNode).Select(
            async node => (node.Name, Answer: reading.IsDown(node.Number)
                ? null : await context.Relay.ReadAsync(http, node, type))));
        return ([.. asked.Select(node => node.Answer).OfType<T>()],
            [.. asked.Where(node => node.Answer is null).Select(node => node.Name)]);
    }
}
