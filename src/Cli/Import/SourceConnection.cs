using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Node.Network.Sockets;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>How to log in to the source. It is not a record, because that would print the password.</summary>
internal sealed class SourceAccess
{
    /// <summary>An export uses the same connections for its target.</summary>
    public string Role { get; init; } = "source";

    public string User { get; init; } = "";
    public string? Password { get; init; }
    public bool IsSecure { get; init; }

    /// <summary>Null means the system's trusted CAs.</summary>
    public X509ChainPolicy? Trust { get; init; }

    public SslStreamCertificateContext? Certificate { get; init; }
}

/// <summary>A connection to Redis or Valkey. Replication and transactions need one of their own, which the client SDK
/// does not offer. Every failure is an <see cref="IOException"/>.</summary>
internal sealed class SourceConnection(string name, Stream stream) : IDisposable
{
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Redis's default repl-timeout. A master sends something at least every ten seconds.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    private readonly PipeReader _input = PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: 64 << 10));
    private readonly RespReplyReader _replies = new();

    /// <summary>Takes what it can use from the input, and returns true when it needs no more.</summary>
    public delegate bool Consumer(ref ReadOnlySequence<byte> input);

    public static async Task<SourceConnection> OpenAsync(
        NodeAddress address, SourceAccess access, CancellationToken stop)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address.Host, address.Port, stop).AsTask().WaitAsync(s_connectTimeout, stop);
            Stream stream = new NetworkStream(socket, ownsSocket: true);
            if (access.IsSecure)
            {
                var secure = new SslStream(stream);
                var options = new SslClientAuthenticationOptions
                {
                    TargetHost = address.Host,
                    CertificateChainPolicy = access.Trust,
                    RemoteCertificateValidationCallback = CertificateValidator.AcceptsServer,
                    ClientCertificateContext = access.Certificate,
                };
                await secure.AuthenticateAsClientAsync(options, stop).WaitAsync(s_connectTimeout, stop);
                stream = secure;
            }
            var connection = new SourceConnection($"the {access.Role} {address}", stream);
            if (access.Password is { } password)
                await connection.LogInAsync(access.User, password, stop);
            // With TLS 1.3, a client learns only from its first read that its certificate was rejected.
            else if (access.IsSecure)
                await connection.PipelineAsync([["PING"]], stop);
            return connection;
        }
        catch (Exception failure) when (failure is SocketException or TimeoutException or AuthenticationException
            or IOException)
        {
            socket.Dispose();
            var reason = failure.GetBaseException().Message.TrimEnd('.');
            if (access is { IsSecure: true, Certificate: null } && failure is not (SocketException or BackupException))
                reason += $"; if it requires a client certificate, use --{access.Role}-cert-file and "
                    + $"--{access.Role}-key-file";
            throw new IOException($"could not connect to the {access.Role} {address}: {reason}", failure);
        }
    }

    public async Task<RespReply> CallAsync(KvBytes[] command, CancellationToken stop) =>
        (await PipelineAsync([command], stop))[0] is var reply && reply.IsError
            ? throw new BackupException($"{name} refused {command[0]}: {reply.Text}") : reply;

    /// <summary>The replies may be errors.</summary>
    public async Task<List<RespReply>> PipelineAsync(IReadOnlyList<KvBytes[]> commands, CancellationToken stop)
    {
        var replies = new List<RespReply>(commands.Count);
        if (commands.Count == 0)
            return replies;
        await SendAsync(commands, stop);
        await ReadAsync((ref input) =>
        {
            while (replies.Count < commands.Count && _replies.TryRead(ref input, out var reply))
                replies.Add(reply);
            return replies.Count == commands.Count;
        }, stop);
        return replies;
    }

    public async Task SendAsync(IEnumerable<KvBytes[]> commands, CancellationToken stop)
    {
        var output = new RespWriter();
        foreach (var command in commands)
        {
            output.WriteArrayHeader(command.Length);
            foreach (var word in command)
                output.WriteBulk(word.Span);
        }
        await WithinTimeoutAsync(token => stream.WriteAsync(output.WrittenMemory, token), stop);
    }

    /// <summary>Skips the empty lines that a master sends while it prepares its snapshot.</summary>
    public async Task<string> ReadLineAsync(CancellationToken stop)
    {
        var line = "";
        await ReadAsync((ref input) =>
        {
            while (line.Length == 0 && input.PositionOf((byte)'\n') is { } end)
            {
                line = Encoding.UTF8.GetString(input.Slice(0, end)).Trim();
                input = input.Slice(end).Slice(1);
            }
            return line.Length > 0 || input.Length > RespReplyLimits.LineBytesMax;
        }, stop);
        return line;
    }

    public async Task ReadAsync(Consumer consume, CancellationToken stop)
    {
        for (var isDone = false; !isDone;)
        {
            await WithinTimeoutAsync(async token =>
            {
                var read = await _input.ReadAsync(token);
                var input = read.Buffer;
                isDone = consume(ref input);
                _input.AdvanceTo(input.Start, isDone ? input.Start : input.End);
                if (read.IsCompleted && !isDone)
                    throw new IOException($"{name} closed the connection");
            }, stop);
        }
    }

    public void Dispose() => stream.Dispose();

    private async Task LogInAsync(string user, string password, CancellationToken stop)
    {
        var reply = (await PipelineAsync([user == "" ? ["AUTH", password] : ["AUTH", user, password]], stop))[0];
        // Like redis-cli, this continues if the source needs no password.
        if (!reply.IsError || reply.Text.Contains("without any password configured", StringComparison.Ordinal)
            || reply.Text.Contains("no password is set", StringComparison.Ordinal))
            return;
        // A server on which AUTH is renamed repeats the arguments, or the beginning of them.
        var error = reply.Text.Split(", with args")[0];
        throw new BackupException("it refused AUTH: "
            + (error.Contains(password, StringComparison.Ordinal) ? error.Split(' ')[0] : error));
    }

    private async Task WithinTimeoutAsync(Func<CancellationToken, ValueTask> operation, CancellationToken stop)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(s_timeout);
        try
        {
            await operation(deadline.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new IOException($"{name} did not respond for {s_timeout.TotalSeconds} s");
        }
        catch (RespReplyFormatException malformed)
        {
            throw new BackupException($"{name} does not use the Redis protocol: {malformed.Message}");
        }
    }
}
