using System.Buffers;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ShardStore.Node.Control.Archive.Objects;

namespace ShardStore.Node.Control.Archive;

/// <summary>The objects of a continuous backup. Numbered manifests say what it contains, and each number can be created
/// only once, which keeps a former controller from overwriting its successor's work. Only two objects change: the
/// catalog summarizes the manifests up to some number, and the head names the last one, so that its loss is
/// noticed.</summary>
internal sealed class Repository(string location, IObjectStore objects, ObjectCodec codec) : IDisposable
{
    public const string Manifests = "manifests";
    public const string Log = "log";
    public const string Snapshots = "snapshots";
    public const string Metadata = "metadata";
    public const string Load = "load";

    public const int SequenceDigits = 12;

    private const string HeadName = "head";
    private const string CatalogName = "catalog";

    /// <summary>A reader has to apply at most this many manifests to the stored catalog.</summary>
    private const int ManifestsPerCatalog = 64;

    private const int ManifestsAtOnce = 32;

    private string? _clusterId;

    public string Location => location;

    public IObjectStore Objects => objects;

    /// <summary>Supplies the part of a new object's name that makes it unique.</summary>
    public Func<string> NewSuffix { get; init; } = () => RandomNumberGenerator.GetHexString(16, lowercase: true);

    public static bool IsS3(string location) => location.StartsWith(S3Store.Scheme, StringComparison.OrdinalIgnoreCase);

    /// <summary>Distinguishes a repository, even an incomplete one, from the directory of a single backup.</summary>
    public static bool IsAt(string location) => location.Contains("://", StringComparison.Ordinal)
        || new[] { HeadName, CatalogName, Manifests }.Any(name => Path.Exists(Path.Combine(location, name)));

    public static Repository Open(string location, string? keyFile)
    {
        if (!IsS3(location) && location.Contains("://", StringComparison.Ordinal))
            throw new RepositoryException($"'{location}' is not supported; use a directory or s3://BUCKET/PREFIX");
        var codec = new ObjectCodec(keyFile is null ? null : ObjectCodec.ReadKey(keyFile));
        return new Repository(location, IsS3(location) ? new S3Store(location) : new DirectoryStore(location), codec);
    }

    /// <summary>The names in each folder sort by the number of the manifest that was next when they were
    /// chosen.</summary>
    public static string NameOf(string folder, long sequence) =>
        $"{folder}/" + $"{sequence}".PadLeft(SequenceDigits, '0');

    public string NewName(string folder, long sequence) => $"{NameOf(folder, sequence)}-{NewSuffix()}";

    /// <summary>Creates the repository, or checks that an existing one belongs to the cluster.</summary>
    public async Task InitializeAsync(string clusterId, CancellationToken stop)
    {
        var probe = NewName(Log, 0);
        var isConditional = await objects.TryCreateAsync(probe, new byte[1], stop)
            && !await objects.TryCreateAsync(probe, new byte[1], stop);
        await objects.DeleteAsync(probe, stop);
        if (!isConditional)
            throw new RepositoryException($"{location} ignores conditional writes (If-None-Match), which backups need");
        if (await objects.ReadAsync(HeadName, stop) is null)
        {
            await TryCreateAsync(CatalogName, new ArchiveCatalog(clusterId), ArchiveJson.Default.ArchiveCatalog, stop);
            var catalog = await ReadAsync(CatalogName, ArchiveJson.Default.ArchiveCatalog, stop);
            await TryCreateAsync(HeadName, HeadOf(catalog, null), ArchiveJson.Default.RepositoryHead, stop);
        }
        await CheckAsync(clusterId, stop);
        if ((await TryReadHeadAsync(stop))?.PromotedBy is not null)
            throw Superseded();
    }

    /// <summary>Proves that this process sees the cluster's repository, and has its key.</summary>
    public async Task CheckAsync(string clusterId, CancellationToken stop)
    {
        var head = await ReadAsync(HeadName, ArchiveJson.Default.RepositoryHead, stop);
        if (head.ClusterId != clusterId)
        {
            throw new RepositoryException($"{location} contains the backup of cluster {head.ClusterId}, but this is "
                + $"cluster {clusterId}; use another directory or prefix");
        }
    }

    /// <summary>Returns null if the repository has not been created.</summary>
    public async Task<RepositoryHead?> TryReadHeadAsync(CancellationToken stop) =>
        await TryReadAsync(HeadName, stop) is { } json
            ? Parse(HeadName, json, ArchiveJson.Default.RepositoryHead) : null;

    /// <summary>If the newest manifests cannot be read, returns the catalog before them together with the
    /// reason.</summary>
    public async Task<(ArchiveCatalog Catalog, RepositoryException? Failure)> LoadAsync(CancellationToken stop) =>
        await FollowAsync(await ReadAsync(CatalogName, ArchiveJson.Default.ArchiveCatalog, stop), stop);

    /// <summary>Like <see cref="LoadAsync"/>, but reads only the manifests that follow a known catalog.</summary>
    public async Task<(ArchiveCatalog Catalog, RepositoryException? Failure)> FollowAsync(
        ArchiveCatalog catalog, CancellationToken stop)
    {
        _clusterId = catalog.ClusterId;
        try
        {
            while (await TryReadManifestAsync(catalog.Sequence + 1, stop) is { } manifest)
                catalog = catalog.With(manifest);
            var head = await ReadAsync(HeadName, ArchiveJson.Default.RepositoryHead, stop);
            CheckOwner(HeadName, head.ClusterId);
            while (catalog.Sequence < head.Sequence)
                catalog = catalog.With(await ReadManifestAsync(catalog.Sequence + 1, stop));
            return (catalog, null);
        }
        catch (RepositoryException failure)
        {
            return (catalog, failure);
        }
    }

    /// <summary>The catalog must have been loaded.</summary>
    public async Task<ArchiveManifest> ReadManifestAsync(long sequence, CancellationToken stop) =>
        await TryReadManifestAsync(sequence, stop) ?? throw Problem(NameOf(Manifests, sequence), "is missing");

    /// <summary>Reads a range of manifests, several at a time.</summary>
    public async IAsyncEnumerable<ArchiveManifest[]> ReadManifestsAsync(
        long first, long last, [EnumeratorCancellation] CancellationToken stop)
    {
        while (first <= last)
        {
            var reads = Enumerable.Range(0, (int)Math.Min(ManifestsAtOnce, last - first + 1))
                .Select(offset => ReadManifestAsync(first + offset, stop)).ToArray();
            await ((Task)Task.WhenAll(reads)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // A corrupt manifest counts only if the caller continues that far.
            var intact = await Task.WhenAll(reads.TakeWhile((read, at) => at == 0 || read.IsCompletedSuccessfully));
            first += intact.Length;
            yield return intact;
        }
    }

    /// <summary>Returns the new catalog, or null if the repository already has a manifest with that number.</summary>
    public async Task<ArchiveCatalog?> TryAppendAsync(
        ArchiveCatalog catalog, ArchiveManifest manifest, RepositoryNotes? notes, CancellationToken stop)
    {
        manifest = manifest with { ClusterId = catalog.ClusterId };
        var next = catalog.With(manifest);
        var json = ArchiveJson.Default;
        if (!await TryCreateAsync(NameOf(Manifests, next.Sequence), manifest, json.ArchiveManifest, stop))
            return null;
        if (next.Sequence % ManifestsPerCatalog == 0 || manifest.OldestMs is not null)
            await WriteAsync(CatalogName, JsonSerializer.SerializeToUtf8Bytes(next, json.ArchiveCatalog), stop);
        await WriteHeadAsync(next, notes, stop);
        return next;
    }

    public Task WriteHeadAsync(ArchiveCatalog catalog, RepositoryNotes? notes, CancellationToken stop) =>
        objects.ReplaceAsync(
            HeadName, Encode(HeadName, HeadOf(catalog, notes), ArchiveJson.Default.RepositoryHead), stop);

    public RepositoryException Superseded() =>
        new($"{location} accepts no more backups, because a standby has been promoted from it; use a new repository");

    public async Task<T> ReadAsync<T>(string name, JsonTypeInfo<T> type, CancellationToken stop) =>
        Parse(name, await ReadAsync(name, stop), type);

    public async Task<byte[]> ReadAsync(string name, CancellationToken stop) =>
        await TryReadAsync(name, stop) ?? throw Problem(name, "is missing");

    public async Task WriteAsync(string name, ReadOnlyMemory<byte> content, CancellationToken stop)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(ObjectCodec.EncodedBytesMax(content.Length));
        await objects.WriteAsync(name, new(buffer, 0, codec.Encode(name, content.Span, buffer)), stop);
        // A write that was cancelled may still be reading the buffer, so it is returned only after success.
        ArrayPool<byte>.Shared.Return(buffer);
    }

    public RepositoryException Problem(string name, string predicate, Exception? inner = null) =>
        new($"the backup object {location.TrimEnd('/')}/{name} {predicate}", inner);

    public void Dispose() => objects.Dispose();

    private static RepositoryHead HeadOf(ArchiveCatalog catalog, RepositoryNotes? notes) =>
        new(catalog.ClusterId, catalog.Sequence, notes) { PromotedBy = catalog.PromotedBy };

    private Task<bool> TryCreateAsync<T>(string name, T value, JsonTypeInfo<T> type, CancellationToken stop) =>
        objects.TryCreateAsync(name, Encode(name, value, type), stop);

    private ArraySegment<byte> Encode<T>(string name, T value, JsonTypeInfo<T> type)
    {
        var content = JsonSerializer.SerializeToUtf8Bytes(value, type);
        var buffer = new byte[ObjectCodec.EncodedBytesMax(content.Length)];
        return new(buffer, 0, codec.Encode(name, content, buffer));
    }

    private async Task<ArchiveManifest?> TryReadManifestAsync(long sequence, CancellationToken stop)
    {
        var name = NameOf(Manifests, sequence);
        if (await TryReadAsync(name, stop) is not { } json)
            return null;
        var manifest = Parse(name, json, ArchiveJson.Default.ArchiveManifest);
        CheckOwner(name, manifest.ClusterId);
        return manifest;
    }

    /// <summary>Several clusters may share a key. All other objects have random names, which only these list.</summary>
    private void CheckOwner(string name, string? clusterId)
    {
        if (clusterId is not null && clusterId != _clusterId)
            throw Problem(name, $"belongs to cluster {clusterId}, but the catalog belongs to cluster {_clusterId}");
    }

    private async Task<byte[]?> TryReadAsync(string name, CancellationToken stop)
    {
        try
        {
            return await objects.ReadAsync(name, stop) is { } bytes
                ? await codec.DecodeAsync(name, bytes, objects, stop) : null;
        }
        catch (InvalidDataException failure)
        {
            throw Problem(name, failure.Message, failure);
        }
    }

    private T Parse<T>(string name, byte[] json, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(json, type) ?? throw Problem(name, "is empty");
        }
        catch (JsonException failure)
        {
            throw Problem(name, $"cannot be read by this release: {failure.Message}", failure);
        }
    }
}

/// <summary>Release 1.3.0 writes no notes.</summary>
internal sealed record RepositoryHead(string ClusterId, long Sequence, RepositoryNotes? Notes)
{
    /// <inheritdoc cref="ArchiveManifest.PromotedBy"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PromotedBy { get; init; }
}

/// <summary>What must outlive the settings in the cluster's metadata.</summary>
/// <param name="RetentionMs">Applies again when a stopped backup is resumed.</param>
/// <param name="LostDisks">The data directories of the nodes that a recovery has declared lost.</param>
internal sealed record RepositoryNotes(long RetentionMs, string[] LostDisks);
