using System.Runtime.CompilerServices;

namespace ShardStore.Engine;

/// <summary>The keys that a transaction has locked in a shard, which may be all of them. A lock covers the keys of
/// that name in all databases.</summary>
public sealed class KeySet
{
    private readonly HashSet<byte[]>.AlternateLookup<ReadOnlySpan<byte>> _keys =
        new HashSet<byte[]>(new KeyComparer()).GetAlternateLookup<ReadOnlySpan<byte>>();

    [ThreadStatic]
    private static StrongBox<bool>? t_isFound;

    public bool HasAll { get; set; }

    public IReadOnlyCollection<byte[]> Names => _keys.Set;

    public void Add(ReadOnlySpan<byte> key) => _keys.Add(key);

    public bool Contains(ReadOnlySpan<byte> key) => HasAll || _keys.Contains(key);

    /// <summary>Whether a request names or watches one of the keys.</summary>
    public bool Overlaps(Invocation request)
    {
        var arguments = request.Arguments.List;
        if (request.Spec.Name == ExecCommand.Name && ExecCommand.Watched(arguments) is var watched)
        {
            for (var i = 0; i < watched.Count; i += 2)
            {
                if (Contains(watched[i]))
                    return true;
            }
        }
        var isFound = t_isFound ??= new();
        isFound.Value = false;
        ShardCommands.VisitKeys(request.Spec, arguments, (Set: this, IsFound: isFound),
            static (state, _, key) => state.IsFound.Value = state.IsFound.Value || state.Set.Contains(key));
        return isFound.Value;
    }
}
