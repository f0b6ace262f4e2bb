using Microsoft.Extensions.Logging;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Network.Tls;

/// <summary>The identity that new handshakes take. Looks at its files each second, and replaces it once they have
/// changed, rest, and go together; connections that stand keep what they began with.</summary>
public sealed class TlsStore : IAsyncDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>So long before its end a certificate is told of each day.</summary>
    private static readonly TimeSpan Notice = TimeSpan.FromDays(14);

    private readonly ILogger _log;
    private readonly PeriodicTimer _timer = new(Period);
    private readonly Task _watching;
    private TlsIdentity _current;
    // Of what is used, of what was there at the last look, and of what was refused.
    private string _used;
    private string _seen;
    private string _refused = "";
    private DateTime _nextNotice;

    private TlsStore(TlsOptions options, ILogger log)
    {
        Options = options;
        _log = log;
        var files = CertificateFiles.Read(options);
        _current = CertificateReader.Read(files, options);
        _used = _seen = files.Fingerprint();
        TellLoaded();
        _watching = BackgroundLoop.RestartOnFailureAsync("TLS files", WatchAsync, log, CancellationToken.None);
    }

    public TlsOptions Options { get; }

    internal TlsIdentity Current => Volatile.Read(ref _current);

    /// <summary>Null when the options use no TLS.</summary>
    /// <exception cref="CertificateException">The files cannot be used.</exception>
    internal static TlsStore? Open(TlsOptions options, ILogger log)
    {
        foreach (var warning in options.Ignored)
            TlsLog.Ignored(log, warning);
        return options.IsUsed ? new(options, log) : null;
    }

    /// <summary>One look at the files.</summary>
    internal void Look()
    {
        var (files, found) = Find();
        // Certificate and key are two files: in between they do not fit, and that is nobody's mistake.
        var rests = found == _seen;
        _seen = found;
        if (!rests || found == _used || found == _refused)
            return;
        try
        {
            var identity = CertificateReader.Read(files ?? throw new CertificateException(found), Options);
            Volatile.Write(ref _current, identity);
            (_used, _refused) = (found, "");
            TellLoaded();
        }
        catch (CertificateException problem)
        {
            _refused = found;
            TlsLog.Kept(_log, problem.Message);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _watching;
    }

    private async Task WatchAsync()
    {
        while (await _timer.WaitForNextTickAsync())
        {
            Look();
            TellEnd(DateTime.UtcNow);
        }
    }

    /// <summary>The files and what to know their content by, or why there are none.</summary>
    private (CertificateFiles? Files, string Found) Find()
    {
        try
        {
            var files = CertificateFiles.Read(Options);
            return (files, files.Fingerprint());
        }
        catch (CertificateException problem)
        {
            return (null, problem.Message);
        }
    }

    private void TellEnd(DateTime now)
    {
        var until = Current.FirstToExpire.NotAfter.ToUniversalTime();
        if (now < _nextNotice || until - now > Notice)
            return;
        _nextNotice = now.AddDays(1);
        TlsLog.EndsSoon(_log, Current.FirstToExpire.Subject, until);
    }

    private void TellLoaded() =>
        TlsLog.Loaded(_log, Current.Certificate.Subject, Current.Certificate.NotAfter.ToUniversalTime());
}
