using System.Net;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.S3;
using Amazon.S3.Model;

namespace ShardStore.Node.Archive.Objects;

/// <summary>Keeps objects under a prefix of an S3 bucket. The endpoint, region and credentials come from the standard
/// settings of the AWS SDK.</summary>
internal sealed class S3Store : IObjectStore
{
    public const string Scheme = "s3://";

    /// <summary>Includes the SDK's retries and the transfer of the object.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    private readonly Lazy<AmazonS3Client> _client = new(Connect, LazyThreadSafetyMode.PublicationOnly);
    private readonly string _bucket;
    private readonly string _prefix;

    public S3Store(string url)
    {
        if (url[Scheme.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries) is not [var bucket, .. var folders])
            throw new RepositoryException($"'{url}' names no bucket; use s3://BUCKET/PREFIX");
        (_bucket, _prefix) = (bucket, string.Concat(folders.Select(folder => folder + '/')));
    }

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

    public Task<bool> TryCreateAsync(string name, ArraySegment<byte> bytes, CancellationToken stop) =>
        RunAsync("write", name, token => PutAsync(name, bytes, replaces: false, token), stop);

    public async Task<List<string>> ListBeforeAsync(string limit, CancellationToken stop)
    {
        var folder = limit[..(limit.LastIndexOf('/') + 1)];
        var request = new ListObjectsV2Request { BucketName = _bucket, Prefix = _prefix + folder };
        var names = new List<string>();
        do
        {
            var page = await RunAsync("list", folder, token => _client.Value.ListObjectsV2Async(request, token), stop);
            foreach (var name in (page.S3Objects ?? []).Select(item => item.Key[_prefix.Length..]))
            {
                if (string.CompareOrdinal(name, limit) >= 0)
                    return names;
                names.Add(name);
            }
            request.ContinuationToken = page.IsTruncated == true ? page.NextContinuationToken : null;
        }
        while (request.ContinuationToken is not null);
        return names;
    }

    public Task DeleteAsync(string name, CancellationToken stop) =>
        RunAsync("delete", name, token => _client.Value.DeleteObjectAsync(_bucket, _prefix + name, token), stop);

    public void Dispose()
    {
        if (_client.IsValueCreated)
            _client.Value.Dispose();
    }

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

    private async Task<bool> PutAsync(string name, ArraySegment<byte> bytes, bool replaces, CancellationToken token)
    {
        var request = new PutObjectRequest
        {
            BucketName = _bucket,
            Key = _prefix + name,
            InputStream = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false),
            IfNoneMatch = replaces ? null : "*",
            UseChunkEncoding = false,
        };
        try
        {
            await _client.Value.PutObjectAsync(request, token);
            return true;
        }
        catch (AmazonS3Exception failure) when (!replaces && failure.StatusCode == HttpStatusCode.PreconditionFailed)
        {
            return false;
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
