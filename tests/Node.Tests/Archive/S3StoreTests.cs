using System.Net;
using System.Reflection;
using Amazon.Runtime;
using Amazon.S3;
using ShardStore.Node.Control.Archive.Objects;

namespace ShardStore.Node.Tests.Archive;

/// <summary>The SDK gets explicit credentials and a handler that answers in memory, so it opens no
/// connection.</summary>
public sealed class S3StoreTests
{
    private readonly List<HttpRequestMessage> _requests = [];

    [Fact]
    public async Task A_write_has_the_checksum_that_Object_Lock_requires()
    {
        using var store = Open(_ => new(HttpStatusCode.OK));
        await store.WriteAsync("a", "abc"u8.ToArray(), default);
        Assert.Equal("kAFQmDzST7DWlj99KOF/cg==", _requests[0].Content!.Headers.GetValues("Content-MD5").Single());
    }

    [Theory]
    [InlineData(HttpStatusCode.NoContent, "PUT PUT DELETE1 PUT DELETE2")]
    [InlineData(HttpStatusCode.Forbidden, "PUT PUT DELETE1 PUT")]
    public async Task The_head_leaves_no_versions_behind_unless_they_are_protected(HttpStatusCode status, string sent)
    {
        using var store = Open(request => request.Method == HttpMethod.Put
            ? new(HttpStatusCode.OK) { Headers = { { "x-amz-version-id", $"{_requests.Count}" } } } : new(status));
        for (var write = 0; write < 3; write++)
            await store.ReplaceAsync("head", new byte[1], default);
        Assert.Equal(sent, string.Join(' ', _requests.Select(request =>
            $"{request.Method}{System.Web.HttpUtility.ParseQueryString(request.RequestUri!.Query)["versionId"]}")));
    }

    [Theory]
    [InlineData("1 2|3 7|8 9", "1 2 3", 2)]
    [InlineData("7 1|8 9|3 2", "1 3 2", 3)]
    public async Task A_listing_ends_early_only_if_it_is_sorted(string pages, string expected, int requests)
    {
        using var store = Open(_ => new(HttpStatusCode.OK)
        {
            Content = new StringContent(
                $"<ListBucketResult><IsTruncated>{(_requests.Count < 3 ? "true" : "false")}</IsTruncated>"
                + "<NextContinuationToken>next</NextContinuationToken>"
                + string.Concat(pages.Split('|')[_requests.Count - 1].Split(' ')
                    .Select(name => $"<Contents><Key>log/{name}</Key></Contents>"))
                + "</ListBucketResult>"),
        });
        var names = await store.ListBeforeAsync("log/5", default);
        Assert.Equal((expected, requests), (string.Join(' ', names.Select(name => name[4..])), _requests.Count));
    }

    [Theory]
    [InlineData("AWSSDK.SecurityToken")]
    [InlineData("AWSSDK.SSO")]
    [InlineData("AWSSDK.SSOOIDC")]
    public void The_packages_that_the_SDK_loads_for_credentials_are_shipped(string name) => Assembly.Load(name);

    private S3Store Open(Func<HttpRequestMessage, HttpResponseMessage> answer) => new("s3://bucket", () => new(
        new BasicAWSCredentials("user", "secret"),
        new AmazonS3Config
        {
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            ForcePathStyle = true,
            ServiceURL = "http://127.0.0.1:1",
            AuthenticationRegion = "us-east-1",
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            HttpClientFactory = new Factory(request =>
            {
                _requests.Add(request);
                return answer(request);
            }),
        }));

    private sealed class Factory(Func<HttpRequestMessage, HttpResponseMessage> answer) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => new(new Handler(answer));

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;
    }

    private sealed class Handler(Func<HttpRequestMessage, HttpResponseMessage> answer) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(answer(request));
    }
}
