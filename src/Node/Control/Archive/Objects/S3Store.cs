using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.S3;
using Amazon.S3.Model;

namespace ShardStore.Node.Control.Archive.Objects;

/// <summary>Keeps objects under a prefix of an S3 bucket. The endpoint, region and credentials come from the standard
/// settings of the AWS SDK.</summary>
internal sealed class S3Store : IObjectStore
{
    public const string Scheme = "s3://";

    /// <summary>Includes the SDK's retries and the transfer of the object.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly Lazy<AmazonS3Client> _client;
    private readonly ConcurrentDictionary<string, string> _versions = [];
    private readonly string _bucket;
    private readonly string _prefix;
    private volatile bool _mayDeleteVersions = true;

    public S3Store(string url, Func<AmazonS3Client>? connect = null)
    {
        _client = new(connect ?? Connect, LazyThreadSafetyMode.PublicationOnly);
        if (url[Scheme.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries) is not [var bucket, .. var folders])
            throw new RepositoryException($"'{url}' names no bucket; use s3://BUCKET/PREFIX");
        (_bucket, _prefix) = (bucket, string.Concat(folders.Select(folder => folder + '/')));
    }

    /// <summary>These support neither Object Lock nor MD5.</summary>
    private bool IsDirectoryBucket =>
        _bucket.EndsWith("--x-s3", StringComparison.Ordinal) || _bucket.EndsWith("--xa-s3", StringComparison.Ordinal);

    public Task<byte[]?> ReadAsync(string name, CancellationToken stop) => RunAsync(
        "read", name,
        async token =>
        {
            try
            {
                using var response = await _client.Value.GetObjectAsync(_bucket, _prefix + name, token);
                ObjectCodec.CheckLength(response.ContentLength);
                var bytes = new byte[response.ContentLength];
                await response.ResponseStream.ReadExactlyAsync(bytes, token);
                return bytes;
            }
            catch (AmazonS3Exception failure) when (failure.ErrorCode == "NoSuchKey")
            {
                return null;
            }
        },
        stop);

    public Task WriteAsync(string name, ArraySegment<byte> bytes, CancellationToken stop) =>
        RunAsync("write", name, token => PutAsync(name, bytes, replaces: true, token), stop);

    /// <summary>A bucket with versioning would keep every version, and some servers limit their number.</summary>
    public async Task ReplaceAsync(string name, ArraySegment<byte> bytes, CancellationToken stop)
    {
        var written = await RunAsync("write", name, token => PutAsync(name, bytes, replaces: true, token), stop);
        _versions.TryRemove(name, out var previous);
        // While versioning is suspended, every write has the version "null".
        if (written?.VersionId is not { Length: > 0 } version || version == "null" || version == previous)
            return;
        _versions[name] = version;
        if (previous is not null && _mayDeleteVersions)
            _mayDeleteVersions = await RunAsync("delete", name, token => TryDeleteAsync(name, previous, token), stop);
    }

    public async Task<bool> TryCreateAsync(string name, ArraySegment<byte> bytes, CancellationToken stop) =>
        await RunAsync("write", name, token => PutAsync(name, bytes, replaces: false, token), stop) is not null;

    /// <summary>Stops early only if the listing is sorted, which that of a directory bucket is not.</summary>
    public async Task<List<string>> ListBeforeAsync(string limit, CancellationToken stop)
    {
        var folder = limit[..(limit.LastIndexOf('/') + 1)];
        var request = new ListObjectsV2Request { BucketName = _bucket, Prefix = _prefix + folder };
        var (names, last, isSorted) = (new List<string>(), "", true);
        do
        {
            var page = await RunAsync("list", folder, token => _client.Value.ListObjectsV2Async(request, token), stop);
            foreach (var name in (page.S3Objects ?? []).Select(item => item.Key[_prefix.Length..]))
            {
                (isSorted, last) = (isSorted && string.CompareOrdinal(last, name) < 0, name);
                if (string.CompareOrdinal(name, limit) < 0)
                    names.Add(name);
            }
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (request.ContinuationToken is not null && !(isSorted && string.CompareOrdinal(last, limit) >= 0));
        return names;
    }

    public Task DeleteAsync(string name, CancellationToken stop) =>
        RunAsync("delete", name, token => _client.Value.DeleteObjectAsync(_bucket, _prefix + name, token), stop);

    public void Dispose()
    {
        if (_client.IsValueCreated)
            _client.Value.Dispose();
    }

    /// <summary>A bucket with Object Lock rejects a write that has no checksum.</summary>
    [SuppressMessage("Security", "CA5351", Justification = "S3 defines this checksum, and it protects nothing.")]
    private static string Md5Of(ReadOnlySpan<byte> bytes) => Convert.ToBase64String(MD5.HashData(bytes));

    private static AmazonS3Client Connect()
    {
        // Objects have their own checksums, and not every compatible server supports the optional ones.
        var config = new AmazonS3Config
        {
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (config.ServiceURL is not { Length: > 0 } endpoint)
            return new AmazonS3Client(config);
        // Servers other than Amazon's rarely have a host name for each bucket. Setting this makes the SDK forget the
        // endpoint that it has just read, and it would then send the backup to Amazon.
        config.ForcePathStyle = true;
        config.ServiceURL = endpoint;
        config.AuthenticationRegion = ConfiguredRegion();
        var client = new AmazonS3Client(config);
        var used = client.DetermineServiceOperationEndpoint(new HeadBucketRequest { BucketName = "bucket" }).URL;
        return new Uri(used).Authority == new Uri(endpoint).Authority
            ? client : throw new IOException($"the AWS SDK would use {used} instead of the endpoint {endpoint}");
    }

    /// <summary>Unlike the SDK's own search, this never asks the instance metadata service.</summary>
    private static string? ConfiguredRegion()
    {
        var profiles = new CredentialProfileStoreChain();
        return Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION")
            ?? (profiles.TryGetProfile(Variable("AWS_PROFILE") ?? "default", out var found) ? found.Region : null)
            ?.SystemName;

        static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is [_, ..] text ? text : null;
    }

    /// <summary>Returns null if the object exists and must not be replaced.</summary>
    private async Task<PutObjectResponse?> PutAsync(
        string name, ArraySegment<byte> bytes, bool replaces, CancellationToken token)
    {
        var request = new PutObjectRequest
        {
            BucketName = _bucket,
            Key = _prefix + name,
            InputStream = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false),
            IfNoneMatch = replaces ? null : "*",
            UseChunkEncoding = false,
            MD5Digest = IsDirectoryBucket ? null : Md5Of(bytes),
        };
        try
        {
            return await _client.Value.PutObjectAsync(request, token);
        }
        catch (AmazonS3Exception failure) when (!replaces && failure.StatusCode == HttpStatusCode.PreconditionFailed)
        {
            return null;
        }
    }

    /// <summary>Returns false if the bucket's policy or Object Lock forbids it.</summary>
    private async Task<bool> TryDeleteAsync(string name, string version, CancellationToken token)
    {
        try
        {
            await _client.Value.DeleteObjectAsync(_bucket, _prefix + name, version, token);
            return true;
        }
        catch (AmazonS3Exception failure)
        {
            return failure.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.InternalServerError
                or HttpStatusCode.ServiceUnavailable;
        }
    }

    private async Task<T> RunAsync<T>(
        string verb, string name, Func<CancellationToken, Task<T>> work, CancellationToken stop)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(s_timeout);
        try
        {
            return await work(limit.Token);
        }
        // The SDK reports problems with its settings, credentials and connections through many unrelated types.
        catch (Exception failure)
        {
            stop.ThrowIfCancellationRequested();
            var reason = failure switch
            {
                OperationCanceledException => $"the server did not finish within {s_timeout.TotalSeconds:0} s",
                AmazonS3Exception { StatusCode: HttpStatusCode.Forbidden } =>
                    $"access was denied ({failure.Message}); check the AWS credentials and their permissions",
                _ => failure.Message.ReplaceLineEndings(" "),
            };
            throw new RepositoryException($"cannot {verb} {Scheme}{_bucket}/{_prefix}{name}: {reason}", failure);
        }
    }
}
