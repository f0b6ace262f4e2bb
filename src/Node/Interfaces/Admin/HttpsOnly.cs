using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Network.Tls;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>The admin port of a node that speaks https: who comes with plain http is told so instead of being cut off.
/// </summary>
internal static class HttpsOnly
{
    public const string Problem = "urn:shardstore:https-only";

    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);
    private static readonly byte[] Answer = NewAnswer();

    public static void Use(ListenOptions endpoint, TlsStore store)
    {
        endpoint.Use(next => connection => RunAsync(connection, next));
        endpoint.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = _ => ValueTask.FromResult(store.Current.AsHttps()),
            HandshakeTimeout = HandshakeTimeout,
        });
    }

    private static async Task RunAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed);
        deadline.CancelAfter(HandshakeTimeout);
        ReadResult first;
        try
        {
            first = await connection.Transport.Input.ReadAsync(deadline.Token);
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException)
        {
            connection.Abort();
            return;
        }
        var isSecure = first.Buffer.IsEmpty || first.Buffer.FirstSpan[0] == TlsSession.HandshakeRecord;
        connection.Transport.Input.AdvanceTo(isSecure ? first.Buffer.Start : first.Buffer.End);
        if (isSecure)
            await next(connection);
        else
            await connection.Transport.Output.WriteAsync(Answer, deadline.Token);
    }

    private static byte[] NewAnswer()
    {
        var problem = new ProblemView
        {
            Type = Problem,
            Title = "HTTPS required",
            Status = 400,
            Detail = "this admin port accepts only HTTPS; use an https:// URL",
        };
        var body = JsonSerializer.Serialize(problem, AdminJson.Default.ProblemView);
        return Encoding.UTF8.GetBytes($"HTTP/1.1 400 Bad Request\r\nContent-Type: {ProblemView.ContentType}\r\n"
            + $"Content-Length: {Encoding.UTF8.GetByteCount(body)}\r\nConnection: close\r\n\r\n{body}");
    }
}
