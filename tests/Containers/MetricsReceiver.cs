using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using ShardStore.Tests;

namespace ShardStore.Containers.Tests;

/// <summary>Receives OTLP over gRPC in place of Aspire's dashboard, which does not run in tests. It listens on the
/// host's address in Docker's default network.</summary>
internal sealed class MetricsReceiver(WebApplication app, ConcurrentQueue<string> requests) : IAsyncDisposable
{
    public string Url => app.Urls.Single();

    public static async Task<MetricsReceiver> StartAsync()
    {
        var gateway = IPAddress.Parse(
            await DockerCli.RunAsync("network", "inspect", "bridge", "-f", "{{(index .IPAM.Config 0).Gateway}}"));
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(
            kestrel => kestrel.Listen(gateway, 0, endpoint => endpoint.Protocols = HttpProtocols.Http2));
        var app = builder.Build();
        var requests = new ConcurrentQueue<string>();
        app.Run(async http =>
        {
            using var body = new StreamReader(http.Request.Body, Encoding.Latin1);
            requests.Enqueue(await body.ReadToEndAsync());
            http.Response.ContentType = "application/grpc";
            await http.Response.Body.WriteAsync(new byte[5]);
            http.Response.AppendTrailer("grpc-status", "0");
        });
        await app.StartAsync();
        return new MetricsReceiver(app, requests);
    }

    /// <summary>Names are stored as plain text in a request.</summary>
    public Task WaitForAsync(params string[] names) => Waiting.UntilAsync(
        () => requests.Any(request => names.All(request.Contains)), Container.Deadline,
        () => $"one of {requests.Count} requests contains {string.Join(" and ", names)}");

    public ValueTask DisposeAsync() => app.DisposeAsync();
}
