using System.Collections.Concurrent;
using System.Reflection;
using FASTER.core;

namespace ShardStore.Storage.Faster;

/// <summary>All members that FASTER does not expose and ShardStore uses. FASTER assumes one large store per process,
/// and these members are needed to run thousands of small ones. They are resolved and their types are checked together,
/// before any store is opened. Their meaning cannot be checked, so the version must match too.</summary>
internal sealed class FasterInternals
{
    private const BindingFlags Any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
    private const string RequiredVersion = "2.6.5";

    /// <summary>The assembly's version is 1.0.0, so only the commit identifies the release.</summary>
    private const string RequiredBuild = "1.0.0+e25782f602fca13b9d6dd812dfdc7facab52f0bd";

    private static readonly Lazy<FasterInternals> s_instance = new(() => new(typeof(FasterKV<SpanByte, SpanByte>)));

    private readonly string? _build;

    internal FasterInternals(Type store)
    {
        _build = store.Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion;
        Log = ResolveLog(store);
        Index = ResolveIndex(store);
        Overflow = ResolveOverflow(Index.Overflow.FieldType);
        if (_build != RequiredBuild)
            throw Mismatch("the private members may have another meaning");
    }

    /// <exception cref="FileLoadException">Another version of FASTER was loaded.</exception>
    public static FasterInternals Instance => s_instance.Value;

    public LogMembers Log { get; }
    public IndexMembers Index { get; }
    public OverflowMembers Overflow { get; }

    private LogMembers ResolveLog(Type store)
    {
        const string allocatorName = "FASTER.core.VariableLengthBlittableAllocator`2";
        FieldInfo allocatorField = Field(store, "hlog");
        Type allocator = store.Assembly.GetType(allocatorName)?.MakeGenericType(typeof(SpanByte), typeof(SpanByte))
            ?? throw Mismatch($"the class {allocatorName} is missing");
        FieldInfo pool = Field(allocator, "overflowPagePool");
        Type page = pool.FieldType.GenericTypeArguments is [{ IsValueType: true } unit] ? unit
            : throw Mismatch($"{pool.FieldType.Name} is not a pool of structs");
        return new LogMembers
        {
            Allocator = allocatorField,
            Arrays = Field(allocator, "values", typeof(byte[][])),
            Pointers = Field(allocator, "pointers", typeof(long[])),
            ClosedUntil = Field(allocator, "ClosedUntilAddress", typeof(long)),
            FlushedUntil = Field(allocator, "FlushedUntilAddress", typeof(long)),
            PendingFlushes = Field(allocator, "PendingFlush", typeof(object[])),
            Reset = Method<Action<long, long, long, long>>(allocator, "RecoveryReset"),
            Pool = pool,
            NewPool = pool.FieldType.GetConstructor([typeof(int), typeof(Action<>).MakeGenericType(page)])
                ?? throw Mismatch($"the constructor of {pool.FieldType.Name} is missing"),
            PageArray = Field(page, "value", typeof(byte[])),
        };
    }

    private IndexMembers ResolveIndex(Type store)
    {
        FieldInfo tables = Field(store, "state", typeof(Array));
        Type table = tables.FieldType.GetElementType()!;
        return new IndexMembers
        {
            Tables = tables,
            Size = Field(table, "size", typeof(long)),
            SizeMask = Field(table, "size_mask", typeof(long)),
            SizeBits = Field(table, "size_bits", typeof(int)),
            Array = Field(table, "tableRaw", typeof(Array)),
            Address = Field(table, "tableAligned") is { FieldType.IsPointer: true } address ? address
                : throw Mismatch($"{table.Name}.tableAligned is not a pointer"),
            Overflow = Field(store, "overflowBucketsAllocator"),
        };
    }

    private OverflowMembers ResolveOverflow(Type allocator) => new()
    {
        Arrays = Field(allocator, "values", typeof(Array[])),
        Pointers = Field(allocator, "pointers", typeof(nint[])),
        RecordSize = Field(allocator, "RecordSize", typeof(int)),
        IsPinned = Field(allocator, "isPinned", typeof(bool)),
        Count = Field(allocator, "count", typeof(int)),
        WriteCacheLevel = Field(allocator, "writeCacheLevel", typeof(int)),
        FreeList = Field(allocator, "freeList", typeof(ConcurrentQueue<long>)),
        Allocate = Method<Func<long>>(allocator, "Allocate"),
        Allocated = Method<Func<int>>(allocator, "GetMaxValidAddress"),
    };

    private FieldInfo Field(Type owner, string name, Type? expected = null)
    {
        FieldInfo field = owner.GetField(name, Any) ?? throw Mismatch($"the field {owner.Name}.{name} is missing");
        return expected?.IsAssignableFrom(field.FieldType) != false ? field
            : throw Mismatch($"the field {owner.Name}.{name} is a {field.FieldType.Name}, not a {expected.Name}");
    }

    private MethodInfo Method<TDelegate>(Type owner, string name) where TDelegate : Delegate
    {
        MethodInfo expected = typeof(TDelegate).GetMethod(nameof(Action.Invoke))!;
        MethodInfo? method = owner.GetMethod(name, Any, [.. expected.GetParameters().Select(p => p.ParameterType)]);
        return method?.ReturnType == expected.ReturnType ? method
            : throw Mismatch($"the method {owner.Name}.{name} is missing or has another signature");
    }

    private FileLoadException Mismatch(string what) => new(
        $"ShardStore requires exactly Microsoft.FASTER.Core {RequiredVersion}, but build {_build} was loaded, in "
        + $"which {what}; reinstall ShardStore, or build it with the version in Directory.Packages.props");

    /// <summary>The allocator of a store's log, and its pool of free pages.</summary>
    internal sealed class LogMembers
    {
        public required FieldInfo Allocator { get; init; }
        public required FieldInfo Arrays { get; init; }
        public required FieldInfo Pointers { get; init; }
        public required FieldInfo ClosedUntil { get; init; }
        public required FieldInfo FlushedUntil { get; init; }
        public required FieldInfo PendingFlushes { get; init; }
        public required MethodInfo Reset { get; init; }
        public required FieldInfo Pool { get; init; }
        public required ConstructorInfo NewPool { get; init; }
        public required FieldInfo PageArray { get; init; }
    }

    /// <summary>The hash tables of a store.</summary>
    internal sealed class IndexMembers
    {
        public required FieldInfo Tables { get; init; }
        public required FieldInfo Size { get; init; }
        public required FieldInfo SizeMask { get; init; }
        public required FieldInfo SizeBits { get; init; }
        public required FieldInfo Array { get; init; }
        public required FieldInfo Address { get; init; }
        public required FieldInfo Overflow { get; init; }
    }

    /// <summary>The allocator of a hash table's overflow buckets.</summary>
    internal sealed class OverflowMembers
    {
        public required FieldInfo Arrays { get; init; }
        public required FieldInfo Pointers { get; init; }
        public required FieldInfo RecordSize { get; init; }
        public required FieldInfo IsPinned { get; init; }
        public required FieldInfo Count { get; init; }
        public required FieldInfo WriteCacheLevel { get; init; }
        public required FieldInfo FreeList { get; init; }
        public required MethodInfo Allocate { get; init; }
        public required MethodInfo Allocated { get; init; }
    }
}
