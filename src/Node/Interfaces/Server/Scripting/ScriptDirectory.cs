using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Interfaces.Server.Scripting;

/// <summary>The scripts and functions that this node knows. SCRIPT LOAD and FUNCTION LOAD store them in the cluster
/// metadata, so they do not depend on where a shard is. Thread-safe.</summary>
public sealed class ScriptDirectory
{
    internal const int DigestLength = 40;

    /// <summary>The limit for loading the libraries of one command.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    private readonly MetadataAccess? _access;
    private readonly Lock _gate = new();
    private volatile ScriptState _state = ScriptState.Empty;
    private volatile ScriptCache _cache = new();

    /// <summary>For a server that belongs to no cluster and keeps its scripts in memory.</summary>
    public ScriptDirectory()
    {
    }

    public ScriptDirectory(MetadataAccess access, ILogger log)
    {
        (_access, Log, _state) = (access, log, access.Meta.State.Scripts);
        access.Meta.Machine.Changed += _ => Follow(access.Meta.State.Scripts);
    }

    public ScriptState State => _state;

    /// <summary>A quarter of the heap. The nodes of a development cluster share it, as they share the process.
    /// </summary>
    internal static ScriptMemory Memory { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4);

    internal ILogger Log { get; } = NullLogger.Instance;

    internal RunningScripts Running { get; } = new();

    internal long CachedBytes => _cache.SourceBytes;

    internal int ScriptCount => _cache.Digests.Union(_state.Scripts.Keys).Count();

    /// <summary>Finds the program for a command such as EVALSHA and its first argument.</summary>
    internal (LuaProgram? Program, string? Error) Find(CommandSpec command, ReadOnlySpan<byte> argument)
    {
        try
        {
            return command.Name switch
            {
                "eval" or "eval_ro" => (Cache(argument), null),
                "evalsha" or "evalsha_ro" => (FindScript(argument), "NOSCRIPT No matching script. Please use EVAL."),
                _ => (State.Functions.GetValueOrDefault(Encoding.Latin1.GetString(argument)), "ERR Function not found"),
            };
        }
        catch (CommandException invalid)
        {
            return (null, invalid.Message);
        }
    }

    internal EvalScript? FindScript(ReadOnlySpan<byte> digest)
    {
        Span<char> lower = stackalloc char[DigestLength];
        if (digest.Length != DigestLength || Ascii.ToLower(digest, lower, out _) != 0)
            return null;
        if (_cache.Find(lower) is { } cached)
            return cached.HasSyntaxError ? null : cached;
        // The cache is read first, so that a script that is flushed meanwhile does not enter the new one.
        var cache = _cache;
        return _state.Scripts.TryGetValue(new string(lower), out var stored) ? cache.Add(new(stored.Source)) : null;
    }

    /// <summary>Makes a script known to this node only.</summary>
    internal EvalScript Cache(ReadOnlySpan<byte> source) =>
        (source.Length <= LuaProgram.SourceBytesMax ? _cache.FindSource(source) : null)
        ?? _cache.Add(new EvalScript(source));

    /// <summary>Caches another node's script, unless the scripts have been flushed since that version.</summary>
    internal void Adopt(byte[] source, long flushedVersion)
    {
        var cache = _cache;
        if (_state.Versions.Flushed == flushedVersion)
            cache.Add(new EvalScript(source));
    }

    internal Task<string?> LoadAsync(Func<IEnumerable<byte[]>> sources, LibraryPolicy policy) => ChangeAsync(() =>
    {
        var (libraries, bytes) = (new List<FunctionLibrary>(), 0L);
        var started = Stopwatch.GetTimestamp();
        foreach (var library in sources().Select(source => FunctionLibrary.Load(source, Memory)))
        {
            libraries.Add(library);
            CommandException.ThrowIf(Stopwatch.GetElapsedTime(started) > s_timeout, "ERR FUNCTION LOAD timeout");
            FunctionLibrary.CheckLoadedBytes(bytes += library.StoredBytes());
        }
        return new AddLibraries([.. libraries], policy);
    });

    /// <summary>Prepares a change in the background and commits it. Returns null once all reachable nodes have applied
    /// it, and otherwise the error.</summary>
    internal async Task<string?> ChangeAsync(Func<ScriptChange> prepare)
    {
        ScriptChange change;
        try
        {
            change = await Task.Run(prepare).ConfigureAwait(false);
        }
        catch (CommandException invalid)
        {
            return invalid.Message;
        }
        var result = _access is null ? ApplyLocally(change) : await CommitAsync(_access, change).ConfigureAwait(false);
        return result.Ok ? null : result.IsFinal ? result.Error : $"ERR failed to store the change: {result.Error}";
    }

    private async Task<MetaResult> CommitAsync(MetadataAccess access, ScriptChange change)
    {
        var result = await new MetadataRollout(access, NodeQuestions.ScriptsVersion, Log)
            .CommitAsync(change, isIdempotent: change is StoreScript).ConfigureAwait(false);
        return !result.Ok || _state.Version >= result.Id ? result
            : MetaResult.Refused("ERR the change was committed, but this node has not applied it yet");
    }

    private MetaResult ApplyLocally(ScriptChange change)
    {
        lock (_gate)
        {
            var result = _state.Apply(change, out var next);
            Follow(next);
            return result;
        }
    }

    private void Follow(ScriptState next)
    {
        var isFlushed = next.Versions.Flushed != _state.Versions.Flushed;
        var libraries = _state.Libraries;
        _state = next;
        if (isFlushed)
            _cache = new ScriptCache();
        if (libraries == next.Libraries)
            return;
        foreach (var library in libraries.Values.Except(next.Libraries.Values))
            Memory.Retire(library);
    }
}
