using System.Globalization;
using System.Text.RegularExpressions;

namespace ShardStore.Node.ClusterState.Events;

/// <summary>Translates node numbers, which the planner and the metadata use, into the names that operators know.
/// </summary>
internal sealed partial class NodeNames
{
    private readonly Dictionary<int, string> _names = [];

    public NodeNames(IEnumerable<EventRecord> events, IEnumerable<(int Number, string Name)> nodes)
    {
        foreach (var record in events.Where(record => record.Kind == EventKinds.Node))
        {
            if (record.Data is { Type: EventTypes.NodeRemoved, NodeNumber: { } number, Node: { } name })
                _names[number] = name;
        }
        foreach (var node in nodes)
            _names[node.Number] = node.Name;
    }

    public string Of(int number) => _names.GetValueOrDefault(number) ?? $"node-{number}";

    /// <summary>Replaces "node 2" with the node's name in an explanation or an error that the cluster wrote. Such texts
    /// are stored, so those of earlier releases are translated as well.</summary>
    public string In(string text) => NumberedNode().Replace(text, match =>
    {
        var digits = match.Groups["number"].Value;
        // A node whose name is a number may already be referred to by that name.
        return !_names.ContainsValue(digits)
            && _names.TryGetValue(int.Parse(digits, CultureInfo.InvariantCulture), out var name) ? name : match.Value;
    });

    [GeneratedRegex(@"(?<![\w(-])[Nn]ode (?<number>[0-9]{1,9})(?![\w-]|\.\w)")]
    private static partial Regex NumberedNode();
}
