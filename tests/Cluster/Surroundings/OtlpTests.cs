using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Exporter;
using ShardStore.Node.Interfaces.Admin.Metrics;
using ShardStore.Node.Interfaces.Integrations;
using ShardStore.Tests;
using ShardStore.Tests.Fakes;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Surroundings;

/// <summary>Metrics that are sent instead of asked for.</summary>
public sealed partial class OtlpTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [GeneratedRegex("^(shardstore_[a-z0-9_]+)[ {]", RegexOptions.Multiline)]
    private static partial Regex MetricName();

    [Fact]
    [Trait("Category", Categories.Processes)]
    public async Task A_receiver_gets_every_metric_of_a_live_scrape_and_who_it_is_of()
    {
        await using var receiver = new OtlpReceiver("/s3cret") { Refusals = 2 };
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape
        {
            Nodes = 1,
            Shards = 3,
            Replicas = 1,
            More = ["--otlp-endpoint", receiver.Url],
        });
        await cluster.StopAsync(0);
        // Nothing listens at the proxy, so metrics arrive only if they are sent directly.
        cluster.StartUnder(0,
        [
            "env", "-u", "no_proxy", "-u", "NO_PROXY", $"http_proxy=http://127.0.0.1:{Ports.Free(1)[0]}",
            "OTEL_METRIC_EXPORT_INTERVAL=500", "OTEL_EXPORTER_OTLP_HEADERS=x-tenant=s3cret-too",
        ]);
        await cluster.WaitReadyAsync();
        using var http = new HttpClient();
        string[] missing = [];
        await Waiting.UntilAsync(
            async () =>
            {
                var page = await http.GetStringAsync($"http://127.0.0.1:{cluster.AdminPorts[0]}/metrics");
                var names = MetricName().Matches(page).Select(match => match.Groups[1].Value).Distinct().ToArray();
                missing = [.. names.Where(name => !receiver.Names.ContainsKey(name))];
                return missing.Length == 0 && names.Contains("shardstore_node_forecast_cpu_share");
            },
            Patience, () => $"not received: {string.Join(", ", missing)}\n{cluster.Errors()}");
        Assert.Equal("shardstore", receiver.Resource["service.name"]);
        Assert.Equal("n1", receiver.Resource["service.instance.id"]);
        Assert.NotEmpty(receiver.Resource["service.version"]);
        Assert.Equal(["s3cret-too"], receiver.Headers.Keys);
        await Waiting.UntilAsync(
            () => cluster.Errors().Contains("accepts metrics again"), Patience, cluster.Errors);
        Assert.Contains(": HTTP status 503; retrying", cluster.Errors());
        Assert.DoesNotContain("s3cret", cluster.Errors());
    }

    [Fact]
    public async Task A_receiver_of_gRPC_gets_them_too()
    {
        var heard = new ConcurrentQueue<string>();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(server => server.Listen(
            IPAddress.Loopback, 0, endpoint => endpoint.Protocols = HttpProtocols.Http2));
        await using var receiver = builder.Build();
        receiver.Run(async http =>
        {
            await http.Request.Body.CopyToAsync(Stream.Null);
            heard.Enqueue(http.Request.Path);
            http.Response.ContentType = "application/grpc";
            // An empty message, which says that all was taken.
            await http.Response.Body.WriteAsync(new byte[5]);
            http.Response.AppendTrailer("grpc-status", "0");
        });
        await receiver.StartAsync();

        var target = OtlpTarget.Of(new Uri("http://127.0.0.1:4317"))!;
        Assert.Equal(OtlpExportProtocol.Grpc, target.Protocol);
        target.Endpoint = new Uri(receiver.Urls.Single());
        using var meter = new NodeMeter("n1");
        using var sender = new OtlpSender(target, meter, "n1");
        meter.Show(new MetricSet(prefix: "").Gauge("up", "It is.").Sample(1));
        Assert.Null(sender.Send());
        Assert.Contains("/opentelemetry.proto.collector.metrics.v1.MetricsService/Export", heard);
    }

    /// <summary>An alert that is over would else be on dashboards for ever.</summary>
    [Fact]
    public async Task A_gauge_that_has_no_value_any_more_is_no_longer_sent()
    {
        await using var receiver = new OtlpReceiver("");
        using var meter = new NodeMeter("n1");
        using var sender = new OtlpSender(OtlpTarget.Of(new Uri(receiver.Url))!, meter, "n1");
        static MetricSet Metrics() => new MetricSet(prefix: "").Gauge("up", "It is.").Sample(1).Gauge("alerts", "Now.");
        meter.Show(Metrics().Sample(1, ("kind", "nodeDown")));
        Assert.Null(sender.Send());
        Assert.Equal(["alerts", "up"], receiver.LatestGauges.Order());
        meter.Show(Metrics());
        Assert.Null(sender.Send());
        Assert.Equal(["up"], receiver.LatestGauges);
    }

    [Fact]
    public void Prometheus_and_the_meter_get_the_same_samples()
    {
        const string odd = "a\\n\"b\",\n{c}";
        var metrics = new MetricSet().Gauge("odd", "Odd names.").Sample(1.5, ("name", odd), ("other", ""))
            .Histogram("time_seconds", "Time.").Sample("_bucket", 3, ("le", "+Inf")).Sample("_count", 3);
        using var meter = new NodeMeter("n1");
        using var listener = new MeterListener();
        var heard = new List<string>();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (meter.Owns(instrument))
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>(
            (instrument, value, tags, _) => heard.Add($"{instrument.Name} {string.Join("", tags.ToArray())} {value}"));
        listener.Start();

        meter.Show(metrics);
        listener.RecordObservableInstruments();

        Assert.Equal(
            [
                $"shardstore_odd [name, {odd}][other, ] 1.5", "shardstore_time_seconds_bucket [le, +Inf] 3",
                "shardstore_time_seconds_count  3",
            ], heard.Order());
        Assert.Equal(
            """
            # HELP shardstore_odd Odd names.
            # TYPE shardstore_odd gauge
            shardstore_odd{name="a\\n\"b\",\n{c}",other=""} 1.5
            # HELP shardstore_time_seconds Time.
            # TYPE shardstore_time_seconds histogram
            shardstore_time_seconds_bucket{le="+Inf"} 3
            shardstore_time_seconds_count 3

            """, PrometheusText.Of(metrics));
    }
}
