using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Interfaces.Admin.Metrics;
using ShardStore.Node.Interfaces.Integrations;
using ShardStore.Node.Network.Tls;

namespace ShardStore.Cluster.Tests.Surroundings;

/// <summary>A collector with a private CA that asks for a client certificate.</summary>
public sealed class OtlpTlsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-test-").FullName;
    private readonly ConcurrentQueue<string> _requests = new();

    [Theory]
    [InlineData("http/protobuf", "/in")]
    [InlineData("grpc", "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export")]
    public async Task Metrics_are_sent_with_the_ca_the_client_certificate_and_the_headers(string protocol, string path)
    {
        var certificates = CertificateFolder.Open(_folder, TimeSpan.FromDays(2));
        certificates.Issue("collector", ["127.0.0.1"]);
        certificates.Issue("n1", ["127.0.0.1"]);
        await using var collector = await StartCollectorAsync();
        var variables = $"_METRICS_ENDPOINT={collector.Urls.Single()}{(protocol == "grpc" ? "" : path)} "
            + $"_PROTOCOL={protocol} _HEADERS=x-tenant=general _METRICS_HEADERS=x-tenant=a%2Cb=c _COMPRESSION=gzip "
            + $"_CLIENT_CERTIFICATE={_folder}/n1.crt _METRICS_CLIENT_KEY={_folder}/n1.key";
        using var meter = new NodeMeter("n1");
        using var distrustful = new OtlpSender(OtlpVariablesTests.TargetOf(variables)!, meter, "n1");
        using var sender = new OtlpSender(
            OtlpVariablesTests.TargetOf($"{variables} _CERTIFICATE={_folder}/ca.crt")!, meter, "n1");
        meter.Show(new MetricSet(prefix: "").Gauge("up", "It is.").Sample(1));

        Assert.Contains("certificate", distrustful.Send());
        Assert.Empty(_requests);
        Assert.Null(sender.Send());
        Assert.Equal([$"{path} CN=n1 a,b=c gzip"], _requests.Distinct());

        certificates.Issue("renewed", ["127.0.0.1"]);
        File.Move($"{_folder}/renewed.crt", $"{_folder}/n1.crt", overwrite: true);
        File.Move($"{_folder}/renewed.key", $"{_folder}/n1.key", overwrite: true);
        Assert.Null(sender.Send());
        Assert.Contains("CN=renewed", _requests.Last());
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task<WebApplication> StartCollectorAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var tls = new HttpsConnectionAdapterOptions
        {
            ServerCertificate =
                X509Certificate2.CreateFromPemFile($"{_folder}/collector.crt", $"{_folder}/collector.key"),
            ClientCertificateMode = ClientCertificateMode.RequireCertificate,
        };
        tls.AllowAnyClientCertificate();
        builder.WebHost.ConfigureKestrel(server => server.Listen(IPAddress.Loopback, 0, port => port.UseHttps(tls)));
        var collector = builder.Build();
        collector.Run(async http =>
        {
            await http.Request.Body.CopyToAsync(Stream.Null);
            var headers = http.Request.Headers;
            _requests.Enqueue($"{http.Request.Path} {http.Connection.ClientCertificate?.Subject} {headers["x-tenant"]} "
                + $"{headers.ContentEncoding}{headers["grpc-encoding"]}");
            if (http.Request.ContentType?.StartsWith("application/grpc", StringComparison.Ordinal) != true)
                return;
            http.Response.ContentType = "application/grpc";
            await http.Response.Body.WriteAsync(new byte[5]);
            http.Response.AppendTrailer("grpc-status", "0");
        });
        await collector.StartAsync();
        return collector;
    }
}
