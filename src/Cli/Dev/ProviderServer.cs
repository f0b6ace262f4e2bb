using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardStore.Node;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Interfaces.Admin;

namespace ShardStore.Cli.Dev;

/// <summary>The webhook through which a local cluster asks its parent process for nodes. It listens on loopback,
/// requires a random token, and handles one request at a time.</summary>
internal sealed class ProviderServer : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly Func<ScaleRequest, Task> _scale;
    private readonly SemaphoreSlim _turn = new(1);
    private readonly string _token = RandomNumberGenerator.GetHexString(48);

    /// <summary>Only its owner may read a temporary file.</summary>
    private readonly string _tokenFile = Path.GetTempFileName();

    private long _sequence;

    private ProviderServer(Func<ScaleRequest, Task> scale)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(server => server.Listen(IPAddress.Loopback, 0));
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        (_app, _scale) = (builder.Build(), scale);
        _app.Run(AnswerAsync);
    }

    /// <summary>The settings with which a node uses this server.</summary>
    public ScalingOptions Options => new() { Url = new Uri(_app.Urls.Single()), TokenFile = _tokenFile };

    public static async Task<ProviderServer> StartAsync(Func<ScaleRequest, Task> scale)
    {
        var server = new ProviderServer(scale);
        await File.WriteAllTextAsync(server._tokenFile, server._token);
        await server._app.StartAsync();
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
        _turn.Dispose();
        File.Delete(_tokenFile);
    }

    private async Task AnswerAsync(HttpContext http)
    {
        var given = Encoding.UTF8.GetBytes(http.Request.Headers.Authorization.ToString());
        if (!CryptographicOperations.FixedTimeEquals(given, Encoding.UTF8.GetBytes($"Bearer {_token}")))
        {
            http.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return;
        }
        var request = (await http.Request.ReadFromJsonAsync(ScaleJson.Default.ScaleRequest, http.RequestAborted))!;
        await _turn.WaitAsync(http.RequestAborted);
        try
        {
            _sequence = Math.Max(_sequence, request.Sequence);
            if (request.Sequence == _sequence)
                await _scale(request);
        }
        catch (IOException failure)
        {
            await Console.Error.WriteLineAsync($"shardstore: {failure.Message}");
            http.Response.StatusCode = StatusCodes.Status500InternalServerError;
        }
        finally
        {
            _turn.Release();
        }
    }
}
