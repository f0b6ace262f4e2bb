using OpenTelemetry.Exporter;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>Where and how metrics are exported over OTLP. The base class reads only the general OTEL_EXPORTER_OTLP_*
/// variables, and applies the TLS files only to an HTTP client of its own, so all of them are read here.</summary>
internal sealed class OtlpTarget : OtlpExporterOptions
{
    private const string MetricsEndpointVariable = "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT";
    private const int GrpcPort = 4317;
    private const int HttpPort = 4318;
    private const string MetricsPath = "/v1/metrics";

    private OtlpTarget(Uri? option, OtlpVariables variables)
    {
        var protocol = variables.Choice(variables.NameOf("PROTOCOL"), "grpc", "http/protobuf");
        var endpoint = option ?? EndpointOf(variables, protocol);
        var isGrpc = protocol is null ? endpoint.Port == GrpcPort : protocol == "grpc";
        var isComplete = isGrpc || (option is null && variables.Text(MetricsEndpointVariable) is not null);
        Protocol = isGrpc ? OtlpExportProtocol.Grpc : OtlpExportProtocol.HttpProtobuf;
        Endpoint = isComplete ? endpoint : WithMetricsPath(endpoint);
        Compression = variables.Choice(variables.NameOf("COMPRESSION"), "gzip", "none") == "gzip"
            ? OtlpExportCompression.GZip
            : OtlpExportCompression.None;
        TimeoutMilliseconds = Math.Min(
            variables.TimeoutMs(variables.NameOf("TIMEOUT")) ?? 10_000,
            variables.TimeoutMs("OTEL_METRIC_EXPORT_TIMEOUT") ?? int.MaxValue);
        // The exporter decodes its list before it splits it, which breaks a value that contains a comma.
        Headers = null;
        RequestHeaders = variables.Headers(variables.NameOf("HEADERS"));
        Tls = Endpoint.Scheme == Uri.UriSchemeHttps ? OtlpTlsFiles.Of(variables) : null;
        // "lowmemory" keeps observable counters cumulative, and all of ours are observable.
        SendsDeltas = "delta" == variables.Choice(
            "OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE", "cumulative", "delta", "lowmemory");
        Warnings = variables.Warnings;
    }

    public IReadOnlyList<(string Name, string Value)> RequestHeaders { get; }
    public OtlpTlsFiles? Tls { get; }
    public bool SendsDeltas { get; }
    public IReadOnlyList<string> Warnings { get; }

    /// <summary>A proxy would see the headers of plain HTTP, and cannot reach this machine's loopback.</summary>
    public bool MayUseProxy => Endpoint.Scheme == Uri.UriSchemeHttps && !Endpoint.IsLoopback;

    /// <summary>Returns null if metrics are not to be exported.</summary>
    /// <param name="option">The node's own setting, which overrides the variables for the endpoint.</param>
    /// <param name="environment">The variables; by default those of this process.</param>
    /// <exception cref="UsageException">A URL, a header or a TLS file is invalid.</exception>
    public static OtlpTarget? Of(Uri? option, Func<string, string?>? environment = null)
    {
        var variables = new OtlpVariables(environment ?? Environment.GetEnvironmentVariable);
        var exporters = variables.Text("OTEL_METRICS_EXPORTER")?.Split(',', StringSplitOptions.TrimEntries);
        var isWanted = option is not null || (exporters?.Contains("otlp", StringComparer.OrdinalIgnoreCase)
            ?? variables.Text(variables.NameOf("ENDPOINT")) is not null);
        return isWanted && !variables.IsTrue("OTEL_SDK_DISABLED") ? new OtlpTarget(option, variables) : null;
    }

    private static Uri EndpointOf(OtlpVariables variables, string? protocol)
    {
        var name = variables.NameOf("ENDPOINT");
        var text = variables.Text(name) ?? $"http://localhost:{(protocol == "grpc" ? GrpcPort : HttpPort)}";
        var isGrpc = protocol is null ? text.EndsWith($":{GrpcPort}", StringComparison.Ordinal) : protocol == "grpc";
        if (isGrpc && !text.Contains("://", StringComparison.Ordinal))
            text = (variables.IsTrue(variables.NameOf("INSECURE")) ? "http://" : "https://") + text;
        // The text is not shown, because it may contain a secret.
        return Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            ? url
            : throw new UsageException($"{name}: must be an http or https URL, such as http://host:4318");
    }

    private static Uri WithMetricsPath(Uri root)
    {
        var path = root.AbsolutePath.TrimEnd('/');
        return path.EndsWith(MetricsPath, StringComparison.Ordinal)
            ? root
            : new UriBuilder(root) { Path = path + MetricsPath }.Uri;
    }
}
