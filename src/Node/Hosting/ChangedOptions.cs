using Microsoft.Extensions.Logging;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Hosting;

/// <summary>A value that CONFIG SET has stored in the cluster overrides the node option of the same name. If an
/// operator has changed that option since the node's last start, it is the later decision, and replaces the stored
/// value. The file "applied-options" has the options of the last start. Without it, none counts as changed.</summary>
internal sealed partial class ChangedOptions
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(50);

    private readonly NodeRuntime _node;
    private readonly string _path;
    private readonly string[] _changed;
    private volatile bool _isApplied;

    public ChangedOptions(NodeRuntime node)
    {
        (_node, _path) = (node, Path.Combine(node.Options.Dir, "applied-options"));
        var last = PropertyFile.TryRead(_path, node.Encryption.Key);
        _changed = [.. Given.Keys.Where(name => last is not null && last.GetValueOrDefault(name) != Given[name])];
        _isApplied = _changed.Length == 0;
        if (_isApplied && last?.Count != Given.Count)
            Save();
    }

    public bool IsApplied => _isApplied;

    private IReadOnlyDictionary<string, string> Given => _node.Options.Parameters;

    public async Task RunAsync(CancellationToken stop)
    {
        if (Given.Count == 0)
            return;
        // The users are current once the node has caught up with the metadata.
        while (!_node.Resp.State.Users.IsCurrent)
            await Task.Delay(s_pause, stop);
        var stored = await _node.Core.Hosts.First.AskAsync(() => _node.Core.Meta.State.Cluster?.Parameters ?? [])
            .WaitAsync(stop);
        var differing = stored.Where(pair => Given.TryGetValue(pair.Key, out var given) && given != pair.Value)
            .ToLookup(pair => _changed.Contains(pair.Key));
        KeyValuePair<string, string>[] next =
            [.. differing[true].Select(pair => KeyValuePair.Create(pair.Key, Given[pair.Key]))];
        if (next.Length > 0
            && await _node.Resp.State.Options.ClusterParameters!.StoreAsync(next).WaitAsync(stop) is { } error)
            throw new IOException(error);
        foreach (var (name, value) in differing[false])
            Overridden(_node.Logger, name, Given[name], value);
        if (!_isApplied)
            Save();
        _isApplied = true;
    }

    /// <summary>A full disk must not keep the node from starting.</summary>
    private void Save()
    {
        try
        {
            PropertyFile.Write(_path, Given, _node.Encryption.Key);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            NotRecorded(_node.Logger, failure.Message);
        }
    }

    [LoggerMessage(4094, LogLevel.Warning, "--{Name} {Given} has no effect, because CONFIG SET has stored {Stored} for "
        + "the cluster; use CONFIG SET, or restart with another value")]
    private static partial void Overridden(ILogger logger, string name, string given, string stored);

    [LoggerMessage(4095, LogLevel.Warning,
        "Failed to record this node's options, so its next start may apply them again: {Reason}")]
    private static partial void NotRecorded(ILogger logger, string reason);
}
