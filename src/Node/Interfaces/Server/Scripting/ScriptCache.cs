using System.Collections.Concurrent;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Interfaces.Server.Scripting;

/// <summary>The cached scripts of a node. The oldest are dropped first, so an application that generates a new script
/// for each call cannot fill the memory. Thread-safe.</summary>
internal sealed class ScriptCache
{
    private readonly ConcurrentDictionary<string, EvalScript> _byDigest = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<byte[], EvalScript> _bySource = new(new KeyComparer());
    private readonly Queue<EvalScript> _byAge = new();
    private readonly CompiledScripts _compiled = new(HeapLimits.OfThisProcess.HeapBytes / 16);
    private long _bytes;

    public ICollection<string> Digests => _byDigest.Keys;

    public long SourceBytes => Volatile.Read(ref _bytes);

    public EvalScript? Find(ReadOnlySpan<char> digest) =>
        _byDigest.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(digest, out var script) ? script : null;

    /// <summary>Saves EVAL from computing a SHA-1 digest for each call.</summary>
    public EvalScript? FindSource(ReadOnlySpan<byte> source) =>
        _bySource.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(source, out var script) ? script : null;

    public EvalScript Add(EvalScript script)
    {
        script.Compiled = _compiled.Add;
        lock (_byAge)
        {
            if (!_byDigest.TryAdd(script.Name, script))
                return _byDigest[script.Name];
            _bySource[script.Source] = script;
            _byAge.Enqueue(script);
            _bytes += script.Source.Length;
            while (_byAge.Count > ScriptState.ScriptsMax || _bytes > ScriptState.ScriptBytesMax)
            {
                var oldest = _byAge.Dequeue();
                _byDigest.TryRemove(oldest.Name, out _);
                _bySource.TryRemove(oldest.Source, out _);
                _bytes -= oldest.Source.Length;
            }
            return script;
        }
    }
}
