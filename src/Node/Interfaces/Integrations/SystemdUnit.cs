using System.Diagnostics;
using System.Net.Sockets;
using System.Text;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>Tells systemd how far the process is, as sd_notify(3) does, where it runs as a unit of Type=notify.
/// </summary>
/// <param name="socket">$NOTIFY_SOCKET: a path, or a name after '@'; null: nobody listens.</param>
public sealed class SystemdUnit(string? socket)
{
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(200);

    /// <summary>After so long it is the other nodes that are missing, and units that wait for this one may go on. As
    /// /startedz has it.</summary>
    private static readonly TimeSpan ReadyAtLatest = TimeSpan.FromSeconds(30);

    private string _status = "";

    /// <summary>What `systemctl status` shows.</summary>
    public void TellStatus(string status)
    {
        if (status != _status)
            Tell($"STATUS={_status = status}");
    }

    /// <summary>Tells that the node is ready once it is, and how it goes on. Returns when it is to stop.</summary>
    /// <param name="isReady">Whether every shard of the cluster can be served.</param>
    /// <param name="serving">What it does while it is.</param>
    /// <param name="stop">The node is to stop.</param>
    public async Task FollowAsync(Func<bool> isReady, string serving, CancellationToken stop)
    {
        var sinceStart = Stopwatch.StartNew();
        var isTold = false;
        while (!stop.IsCancellationRequested)
        {
            var isReadyNow = isReady();
            TellStatus(isReadyNow ? serving : "waiting for every shard to have a leader");
            if (!isTold && (isReadyNow || sinceStart.Elapsed > ReadyAtLatest))
            {
                Tell("READY=1");
                isTold = true;
            }
            var pause = socket is null ? Timeout.InfiniteTimeSpan : LookAgain;
            await Task.Delay(pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>After this, systemd kills the process unless it exits in time.</summary>
    public void ReportStopping()
    {
        Tell("STOPPING=1");
        TellStatus("transferring leadership to other nodes");
    }

    private void Tell(string line)
    {
        if (socket is not ['/' or '@', ..])
            return;
        try
        {
            using var sender = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            // A name in the kernel's own space of names begins with a zero.
            var path = socket[0] == '@' ? '\0' + socket[1..] : socket;
            sender.SendTo(Encoding.UTF8.GetBytes(line), new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException gone)
        {
            // The node serves all the same, and systemd says itself what it missed.
            Trace.TraceWarning($"NOTIFY_SOCKET {socket}: {gone.Message}");
        }
    }
}
