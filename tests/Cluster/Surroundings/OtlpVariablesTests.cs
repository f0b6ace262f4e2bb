using OpenTelemetry.Exporter;
using ShardStore.Node;
using ShardStore.Node.Interfaces.Integrations;

namespace ShardStore.Cluster.Tests.Surroundings;

/// <summary>The environment variables of the OpenTelemetry specification. A leading underscore stands for their common
/// prefix.</summary>
public sealed class OtlpVariablesTests
{
    [Theory]
    [InlineData("_ENDPOINT=http://c:4318", "http://c:4318/v1/metrics", false)]
    [InlineData("_ENDPOINT=http://c:4318/mine/", "http://c:4318/mine/v1/metrics", false)]
    [InlineData("_METRICS_ENDPOINT=https://c/in", "https://c/in", false)]
    [InlineData("_ENDPOINT=http://other _METRICS_ENDPOINT=http://c:4318", "http://c:4318/", false)]
    [InlineData("_ENDPOINT=http://c:4318 _METRICS_ENDPOINT=", "http://c:4318/v1/metrics", false)]
    [InlineData("_ENDPOINT=http://c:4317", "http://c:4317/", true)]
    [InlineData("_ENDPOINT=http://c:4317 _PROTOCOL=http/protobuf", "http://c:4317/v1/metrics", false)]
    [InlineData("_ENDPOINT=http://c:1 _PROTOCOL=http/protobuf _METRICS_PROTOCOL=GRPC", "http://c:1/", true)]
    [InlineData("_ENDPOINT=c:4317", "https://c:4317/", true)]
    [InlineData("_ENDPOINT=c:1 _PROTOCOL=grpc _INSECURE=true", "http://c:1/", true)]
    [InlineData("OTEL_METRICS_EXPORTER=otlp", "http://localhost:4318/v1/metrics", false)]
    public void The_variables_choose_the_url_and_the_protocol(string variables, string url, bool isGrpc)
    {
        var target = TargetOf(variables)!;
        Assert.Equal((url, isGrpc), (target.Endpoint.ToString(), target.Protocol == OtlpExportProtocol.Grpc));
    }

    [Fact]
    public void The_option_of_the_node_overrides_both_variables() => Assert.Equal(
        new Uri("http://mine/v1/metrics"),
        TargetOf("_ENDPOINT=http://a _METRICS_ENDPOINT=http://b", new Uri("http://mine"))!.Endpoint);

    [Theory]
    [InlineData("_TRACES_ENDPOINT=http://c")]
    [InlineData("_ENDPOINT=http://c OTEL_SDK_DISABLED=True")]
    [InlineData("_ENDPOINT=http://c OTEL_METRICS_EXPORTER=none")]
    public void Nothing_is_exported_unless_it_is_asked_for(string variables) => Assert.Null(TargetOf(variables));

    [Fact]
    public void An_unsupported_value_is_ignored_with_a_warning()
    {
        var target = TargetOf("_ENDPOINT=http://c _PROTOCOL=http/json _TIMEOUT=1 _METRICS_TIMEOUT=5s")!;
        Assert.Equal((OtlpExportProtocol.HttpProtobuf, 10_000), (target.Protocol, target.TimeoutMilliseconds));
        Assert.Equal(
            [
                "OTEL_EXPORTER_OTLP_PROTOCOL=http/json is ignored; the supported values are grpc, http/protobuf",
                "OTEL_EXPORTER_OTLP_METRICS_TIMEOUT=5s is ignored; it must be a whole number of milliseconds",
            ],
            target.Warnings);
    }

    [Theory]
    [InlineData("_METRICS_ENDPOINT=s3cret", "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT: must be an http or https URL")]
    [InlineData("_ENDPOINT=http://c _HEADERS=a=1,s3cret", "OTEL_EXPORTER_OTLP_HEADERS: item 2 must be")]
    [InlineData("_ENDPOINT=http://c _HEADERS=a=s3cret%0Ab", "OTEL_EXPORTER_OTLP_HEADERS: item 1 must be")]
    [InlineData("_ENDPOINT=https://c _CERTIFICATE=/absent", "OTEL_EXPORTER_OTLP_CERTIFICATE: cannot read '/absent'")]
    [InlineData("_ENDPOINT=https://c _CERTIFICATE=/dev/null", "'/dev/null' must contain a PEM certificate")]
    [InlineData("_ENDPOINT=https://c _CLIENT_KEY=/dev/null", "needs OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE")]
    public void An_unusable_value_is_refused_by_name_without_showing_secrets(string variables, string message)
    {
        var refusal = Assert.Throws<UsageException>(() => TargetOf(variables));
        Assert.Contains(message, refusal.Message);
        Assert.DoesNotContain("s3cret", refusal.Message);
    }

    [Theory]
    [InlineData("http://c", false)]
    [InlineData("https://localhost", false)]
    [InlineData("https://c", true)]
    public void Only_encrypted_requests_to_other_machines_may_use_a_proxy(string url, bool may) =>
        Assert.Equal(may, TargetOf($"_ENDPOINT={url}")!.MayUseProxy);

    internal static OtlpTarget? TargetOf(string variables, Uri? option = null) => OtlpTarget.Of(
        option,
        variables.Split(' ').Select(variable => variable.Split('=', 2))
            .ToDictionary(pair => pair[0][0] == '_' ? "OTEL_EXPORTER_OTLP" + pair[0] : pair[0], pair => pair[1])
            .GetValueOrDefault);
}
