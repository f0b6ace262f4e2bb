using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Interfaces.Admin.Access;
using ShardStore.Node.Interfaces.Admin.Overloads;
using ShardStore.Node.Network.Tls;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>The admin HTTP server of one node: health, metrics and the JSON API, on the address it was given, and the
/// count of overloads that it tells. It takes nothing from the environment or from files: the node's options are all
/// there is.</summary>
public sealed class AdminServer : IAsyncDisposable
{
    private const int ConnectionsMax = 256;

    /// <summary>The largest body is a policy document.</summary>
    private const int BodyBytesMax = 1 << 20;

    private static readonly TimeSpan HeadersTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    private readonly WebApplication _app;
    private readonly OverloadWatch _overloads;

    private AdminServer(WebApplication app, AdminContext context, IPEndPoint endPoint)
    {
        _app = app;
        _overloads = new OverloadWatch(context.Overloads, context.Logger);
        Context = context;
        EndPoint = endPoint;
    }

    /// <summary>The address in use; the port is the real one when 0 was asked for.</summary>
    public IPEndPoint EndPoint { get; }

    /// <summary>For what tells the same elsewhere.</summary>
    internal AdminContext Context { get; }

    /// <summary>Binds and serves. Throws <see cref="IOException"/> when the address is taken.</summary>
    public static async Task<AdminServer> StartAsync(
        IAdminSource source, ILogger logger, TlsStore? tls = null, CancellationToken cancellation = default)
    {
        var app = Build(source, tls, logger);
        var context = new AdminContext(
            source, new AccessGate(source), new ControllerRelay(source.Options.Id), logger);
        try
        {
            var problems = new ProblemWriter(logger);
            var guard = new RequestGuard(source.Options);
            app.Use((http, next) => problems.RunAsync(http, next));
            app.Use((http, next) => guard.RunAsync(http, next));
            new AdminRoutes(context).Map(app);
            await app.StartAsync(cancellation);
        }
        catch
        {
            context.Dispose();
            await app.DisposeAsync();
            throw;
        }
        var endPoint = EndPointOf(app);
        if (tls is null)
            AdminLog.Listening(logger, endPoint.ToString());
        else
            TlsLog.AdminListening(logger, endPoint.ToString());
        return new AdminServer(app, context, endPoint);
    }

    /// <summary>Closes the port and all connections without answering the requests in progress.</summary>
    internal Task AbortAsync() =>
        _app.Services.GetRequiredService<IServer>().StopAsync(new CancellationToken(canceled: true));

    public async ValueTask DisposeAsync()
    {
        await _overloads.DisposeAsync();
        await _app.StopAsync();
        await _app.DisposeAsync();
        Context.Dispose();
    }

    private static WebApplication Build(IAdminSource source, TlsStore? tls, ILogger logger)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddRoutingCore();
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = StopTimeout);
        builder.Services.AddSingleton<IConnectionListenerFactory>(new AdminTransport(logger));
        builder.WebHost.UseKestrelCore();
        var strangers = new StrangerBound(source.Users);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            Configure(kestrel);
            kestrel.Listen(source.Options.AdminListen, endpoint =>
            {
                endpoint.Protocols = HttpProtocols.Http1;
                endpoint.Use(next => connection => strangers.RunAsync(connection, next));
                if (tls is not null)
                    HttpsOnly.Use(endpoint, tls);
            });
        });
        return builder.Build();
    }

    private static void Configure(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxConcurrentConnections = ConnectionsMax;
        kestrel.Limits.MaxRequestBodySize = BodyBytesMax;
        kestrel.Limits.RequestHeadersTimeout = HeadersTimeout;
    }

    private static IPEndPoint EndPointOf(WebApplication app)
    {
        var addresses = app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>();
        var bound = new Uri(addresses!.Addresses.First());
        return new IPEndPoint(IPAddress.Parse(bound.Host.Trim('[', ']')), bound.Port);
    }
}

/// <summary>The web host would stop by itself on Ctrl-C and SIGTERM; the node decides when its API goes.</summary>
internal sealed class NoSignals : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
