using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using ShardStore.Client;
using ShardStore.Extensions.Tests.Support;
using ShardStore.Tests.Fakes;

namespace ShardStore.Extensions.Tests.Hosting;

[Collection(SharedClusterCollection.Name)]
public sealed class TelemetryTests(SharedCluster cluster)
{
    private const string Secret = "hunter2";
    private readonly ShardStoreClient _client = cluster.Client;

    [Fact]
    public async Task Calls_are_traced_and_timed_by_the_conventions_and_tell_no_key_and_no_value()
    {
        var spans = new ConcurrentQueue<Activity>();
        var times = new ConcurrentQueue<Dictionary<string, object?>>();
        using var tracing = Trace(spans);
        using var metering = Time(times);
        using var request = new Activity("request").Start();
        await _client.SetAsync($"{Secret}:key", Secret);
        Assert.False((await _client.IncrementAsync($"{Secret}:key")).IsDone);
        Assert.Same(request, Activity.Current);

        var mine = spans.Where(span => span.ParentSpanId == request.SpanId).ToArray();
        Assert.Equal(["SET", "INCRBY"], mine.Select(span => span.DisplayName));
        Assert.All(mine, span => Assert.Equal(ActivityKind.Client, span.Kind));
        Assert.Equal([ActivityStatusCode.Unset, ActivityStatusCode.Error], mine.Select(span => span.Status));
        foreach (var tags in mine.Select(span => span.TagObjects.ToDictionary()).Concat(times))
        {
            Assert.Equal("redis", tags["db.system.name"]);
            Assert.Equal("127.0.0.1", tags["server.address"]);
            Assert.Contains((int)tags["server.port"]!, cluster.Nodes.Ports);
            var failed = tags["db.operation.name"] is "INCRBY";
            Assert.Equal(failed ? "ERR" : null, tags.GetValueOrDefault("error.type"));
            Assert.Equal(failed ? "ERR" : null, tags.GetValueOrDefault("db.response.status_code"));
            Assert.DoesNotContain(tags.Values, value => $"{value}".Contains(Secret));
        }
        Assert.Equal(2, times.Count);
    }

    [Fact]
    public async Task Both_are_sent_by_the_packages_of_OpenTelemetry()
    {
        await using var receiver = new OtlpReceiver("");
        using (Sdk.CreateMeterProviderBuilder().AddMeter(ClientMetrics.MeterName)
            .AddOtlpExporter(options => Aim(options, "metrics")).Build())
        using (Sdk.CreateTracerProviderBuilder().AddSource(ClientTraces.SourceName)
            .AddOtlpExporter(options => Aim(options, "traces")).Build())
            await _client.SetAsync("told", "v");
        // Providers send what they have when they are closed.
        Assert.Contains("db.client.operation.duration", receiver.Names.Keys);
        Assert.Contains("SET", receiver.Names.Keys);

        void Aim(OtlpExporterOptions options, string signal) =>
            (options.Protocol, options.Endpoint) =
                (OtlpExportProtocol.HttpProtobuf, new Uri($"{receiver.Url}/v1/{signal}"));
    }

    private static ActivityListener Trace(ConcurrentQueue<Activity> spans)
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == ClientTraces.SourceName,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private static MeterListener Time(ConcurrentQueue<Dictionary<string, object?>> times)
    {
        var listener = new MeterListener
        {
            InstrumentPublished = (instrument, to) =>
            {
                if (instrument is { Meter.Name: ClientMetrics.MeterName, Name: "db.client.operation.duration" })
                    to.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<double>(
            (_, _, tags, _) => times.Enqueue(new Dictionary<string, object?>(tags.ToArray())));
        listener.Start();
        return listener;
    }
}
