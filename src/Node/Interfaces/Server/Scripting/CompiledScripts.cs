using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Server.Scripting;

/// <summary>Limits the memory of syntax trees, which are up to a hundred times larger than their source. The oldest are
/// dropped first, and the next run of such a script compiles it again. Thread-safe.</summary>
internal sealed class CompiledScripts(long bytesMax)
{
    private readonly Queue<(EvalScript Script, long Bytes)> _byAge = new();

    public long Bytes { get; private set; }

    /// <summary>The newest tree is always kept, because it is about to run.</summary>
    public void Add(EvalScript script, long treeBytes)
    {
        // This queue keeps the source alive even if the cache has dropped it.
        var bytes = treeBytes + script.Source.Length;
        lock (_byAge)
        {
            while (Bytes + bytes > bytesMax && _byAge.TryDequeue(out var oldest))
            {
                oldest.Script.DropTree();
                Bytes -= oldest.Bytes;
            }
            _byAge.Enqueue((script, bytes));
            Bytes += bytes;
        }
    }
}
