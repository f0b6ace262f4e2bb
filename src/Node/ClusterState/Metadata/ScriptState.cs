using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using ShardStore.Engine;
using ShardStore.Storage;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>A change of the scripts or functions. The result's id is the new <see cref="ScriptState.Version"/>.
/// </summary>
public abstract record ScriptChange : MetaCommand;

public sealed record StoreScript(byte[] Source) : ScriptChange;

public sealed record FlushScripts : ScriptChange;

public sealed record DeleteLibrary(string Name) : ScriptChange;

/// <summary>Adds all of the libraries or none.</summary>
public sealed record AddLibraries(ImmutableArray<FunctionLibrary> Libraries, LibraryPolicy Policy) : ScriptChange;

/// <summary>What happens to existing libraries. The values are stored.</summary>
public enum LibraryPolicy
{
    /// <summary>FUNCTION LOAD. Only the same code may exist, because cluster clients send it to every node.</summary>
    Load = 0,

    // The options of FUNCTION RESTORE.
    Append = 1,
    Replace = 2,
    Flush = 3,
}

public sealed record StoredScript(string Digest, long Version, byte[] Source);

/// <param name="Current">Grows by one with each change.</param>
/// <param name="Flushed">The version of the last SCRIPT FLUSH.</param>
public sealed record ScriptVersions(long Current, long Flushed);

/// <summary>The scripts and function libraries in the cluster metadata. Immutable, so any thread can read it.</summary>
public sealed record ScriptState
{
    public const string KeyPrefix = "lua";

    /// <summary>Beyond these limits, the oldest scripts are dropped. Clients load them again after NOSCRIPT.</summary>
    public const int ScriptsMax = 4_096;
    public const int ScriptBytesMax = 8 << 20;

    private const int LibrariesMax = 1_024;
    private const int LibraryBytesMax = 4 << 20;

    public static ScriptState Empty { get; } = new();

    public ScriptVersions Versions { get; private init; } = new(0, 0);

    public long Version => Versions.Current;

    public ImmutableDictionary<string, StoredScript> Scripts { get; private init; } =
        ImmutableDictionary<string, StoredScript>.Empty;

    public ImmutableSortedDictionary<string, FunctionLibrary> Libraries { get; private init; } =
        ImmutableSortedDictionary.Create<string, FunctionLibrary>(StringComparer.Ordinal);

    public ImmutableDictionary<string, LuaProgram> Functions { get; private init; } =
        ImmutableDictionary.Create<string, LuaProgram>(StringComparer.OrdinalIgnoreCase);

    internal static MetaResult Apply(MetaChange change, ScriptChange command)
    {
        var before = change.State.Scripts;
        var result = before.Apply(command, out var after);
        if (!result.Ok)
            return result;
        change.State.Scripts = after;
        Save(change, "script", before.Scripts, after.Scripts);
        Save(change, "library", before.Libraries, after.Libraries);
        Put(change, "versions", after.Versions);
        return result;
    }

    internal MetaResult Apply(ScriptChange command, out ScriptState after)
    {
        var next = this with { Versions = Versions with { Current = Version + 1 } };
        try
        {
            after = command switch
            {
                StoreScript store =>
                    next.With(new StoredScript(EvalScript.DigestOf(store.Source), Version, store.Source)),
                AddLibraries add => next.With(add),
                DeleteLibrary delete => next.Without(
                    Libraries.GetValueOrDefault(delete.Name) ?? throw new CommandException("ERR Library not found")),
                _ => next with { Scripts = Scripts.Clear(), Versions = new(next.Version, next.Version) },
            };
            return MetaResult.Success with { Id = after.Version };
        }
        catch (CommandException refusal)
        {
            after = this;
            return MetaResult.Refused(refusal.Message);
        }
    }

    /// <summary>Adds a record from the store.</summary>
    internal ScriptState WithStored(string key, ReadOnlySpan<byte> json) => key.Split('/')[1] switch
    {
        "library" => With(JsonSerializer.Deserialize(json, MetaJson.Default.FunctionLibrary)!),
        "script" when JsonSerializer.Deserialize(json, MetaJson.Default.StoredScript) is { } script =>
            this with { Scripts = Scripts.SetItem(script.Digest, script) },
        _ => this with { Versions = JsonSerializer.Deserialize(json, MetaJson.Default.ScriptVersions)! },
    };

    private static void Save<T>(
        MetaChange change, string kind, IReadOnlyDictionary<string, T> before, IReadOnlyDictionary<string, T> after)
        where T : class
    {
        if (before == after)
            return;
        foreach (var name in before.Keys.Where(name => !after.ContainsKey(name)).Order(StringComparer.Ordinal))
            change.Store.Delete(KeySpace.User, KeyOf($"{kind}/{name}"), change.Index);
        foreach (var (name, record) in after.Where(pair => before.GetValueOrDefault(pair.Key) != pair.Value))
            Put(change, $"{kind}/{name}", record);
    }

    private static void Put(MetaChange change, string name, object record) => change.Store.Put(
        KeySpace.User, KeyOf(name), JsonSerializer.SerializeToUtf8Bytes(record, record.GetType(), MetaJson.Default),
        expireAtMs: 0, change.Index);

    private static byte[] KeyOf(string name) => Encoding.ASCII.GetBytes($"{KeyPrefix}/{name}");

    private ScriptState With(StoredScript script)
    {
        var scripts = Scripts.SetItem(script.Digest, script);
        var bytes = scripts.Values.Sum(each => each.Source.Length);
        foreach (var oldest in scripts.Values.OrderBy(each => each.Version))
        {
            if (scripts.Count <= ScriptsMax && bytes <= ScriptBytesMax)
                break;
            scripts = scripts.Remove(oldest.Digest);
            bytes -= oldest.Source.Length;
        }
        return this with { Scripts = scripts };
    }

    private ScriptState With(AddLibraries add)
    {
        var next = add.Policy != LibraryPolicy.Flush ? this
            : this with { Libraries = Libraries.Clear(), Functions = Functions.Clear() };
        foreach (var library in add.Libraries)
        {
            if (add.Policy == LibraryPolicy.Append || !next.Libraries.TryGetValue(library.Name, out var old))
                continue;
            if (add.Policy == LibraryPolicy.Load && !old.Source.SequenceEqual(library.Source))
                throw new CommandException($"ERR Library '{library.Name}' already exists");
            next = next.Without(old);
        }
        next = add.Libraries.Aggregate(next, (state, library) => state.With(library));
        var (count, bytes) = (next.Libraries.Count, next.Libraries.Values.Sum(library => library.StoredBytes()));
        return count <= LibrariesMax && bytes <= LibraryBytesMax ? next
            : throw new CommandException($"ERR there would be {count} libraries with {bytes} bytes; at most "
                + $"{LibrariesMax} with {LibraryBytesMax} bytes are allowed");
    }

    private ScriptState With(FunctionLibrary library)
    {
        CommandException.ThrowIf(Libraries.ContainsKey(library.Name), $"ERR Library {library.Name} already exists");
        if (library.Functions.FirstOrDefault(function => Functions.ContainsKey(function.Name)) is { } taken)
            throw new CommandException($"ERR Function {taken.Name} already exists");
        return this with
        {
            Libraries = Libraries.Add(library.Name, library),
            Functions = Functions.AddRange(library.Programs().ToDictionary(program => program.Name)),
        };
    }

    private ScriptState Without(FunctionLibrary library) => this with
    {
        Libraries = Libraries.Remove(library.Name),
        Functions = Functions.RemoveRange(library.Functions.Select(function => function.Name)),
    };
}
