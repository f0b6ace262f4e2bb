using System.Buffers;
using ShardStore.Client.Connections;
using ShardStore.Resp;

namespace ShardStore.Client.Requests;

/// <summary>One call from its start to its end, over all its tries. Used by one caller's flow at a time.</summary>
internal sealed class Call(ClientCommand command)
{
    /// <summary>A node may hold back the error of a throttled write for half of this time.</summary>
    private const double LastAttemptMsMax = 500;

    private static readonly SearchValues<char> s_codeLetters =
        SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.");

    internal ClientCommand Command { get; } = command;

    /// <summary>Given before the first try, and the same for all.</summary>
    internal RequestIdentity Identity { get; set; }

    /// <summary>Where it must run, whoever owns its slot; null to follow the map.</summary>
    internal NodeAddress? FixedNode { get; init; }

    /// <summary>Which connection to a node it uses. Blocked calls have positive numbers, transactions have
    /// negative ones, and all other calls share number 0.</summary>
    internal int ConnectionNumber { get; init; }

    /// <summary>Sends the commands that must precede this one on the same connection.</summary>
    internal TransactionExchange? Transaction { get; init; }

    /// <summary>How long the server may block it, which extends its deadline.</summary>
    internal TimeSpan Block { get; init; }

    /// <summary>Where the next try goes by an ASK.</summary>
    internal NodeAddress? AskedNode { get; set; }

    internal int Attempts { get; set; }

    internal int Redirects { get; set; }

    internal int Waits { get; set; }

    /// <summary>The attempts that a quota has refused. Only the deadline limits them.</summary>
    internal int Throttles { get; set; }

    /// <summary>A refused call is not repeated after this tick count, because a deadline that passes during an attempt
    /// would make a certain outcome unknown.</summary>
    internal long LastRetryMs { get; private set; }

    /// <summary>True from the moment a command was queued until its fate is known. Once a try's fate cannot be known
    /// it stays true, unless a later try brings the answer.</summary>
    internal bool MayHaveRun { get; set; }

    internal NodeAddress? Node { get; set; }

    internal NodeConnection? Connection { get; set; }

    internal string? LastProblem { get; set; }

    /// <summary>True when a lost answer may be asked for again without harm.</summary>
    internal bool IsRepeatable => Command.Kind == CommandKind.Read || !Identity.IsNone;

    internal void Begin(TimeSpan limit) => LastRetryMs = Environment.TickCount64
        + (long)Math.Max(limit.TotalMilliseconds - LastAttemptMsMax, limit.TotalMilliseconds / 2);

    internal ClientException Failure(
        ClientErrorKind kind, string problem, Exception? inner = null, string? errorCode = null)
    {
        var node = Node is { } address ? $" at {address}" : "";
        var tries = Attempts == 1 ? "1 try" : $"{Attempts} tries";
        return new ClientException(
            kind, $"{Command.NameText}{node} failed after {tries}: {problem}", MayHaveRun && Command.Kind
            != CommandKind.Read, inner)
        { Node = Node, ErrorCode = errorCode };
    }

    /// <summary>The server's own error, which begins with its code in capitals.</summary>
    internal ClientException Refusal(in RespReply reply)
    {
        var text = reply.Text;
        var code = text.Split(' ', 2)[0];
        var isCode = code.Length > 0 && !code.AsSpan().ContainsAnyExcept(s_codeLetters);
        MayHaveRun |= code == "SHARDSTORE.APPLIED" || IsErrorOfScript(code, text);
        return Failure(ClientErrorKind.Refused, text, errorCode: isCode ? code : null);
    }

    /// <summary>Everything that helps to find out why it took so long: this client, its thread pool, or the node.
    /// </summary>
    internal ClientException TimeOut(TimeSpan deadline, int lanesInUse, Exception inner)
    {
        var place = Connection is { } line
            ? $"{line.InFlight} commands in flight to {line.Address}, {line.UnsentBytes} bytes unsent, "
                + $"silent for {line.SilentMs(Environment.TickCount64)} ms"
            : "no connection yet";
        var pool = $"thread pool: {ThreadPool.ThreadCount} threads, {ThreadPool.PendingWorkItemCount} items queued";
        var problem = LastProblem is null ? "" : $"; last problem: {LastProblem}";
        return Failure(
            ClientErrorKind.TimedOut,
            $"no answer within {(long)deadline.TotalMilliseconds} ms ({place}; {lanesInUse} write lanes in use; "
                + $"{pool}{problem})",
            inner);
    }

    /// <summary>A script keeps the writes that it has made before an error, unless the server has refused all of it.
    /// </summary>
    private bool IsErrorOfScript(string code, string text) =>
        Command.NameText.ToUpperInvariant() is "EVAL" or "EVALSHA" or "FCALL"
        && code is not ("SHARDSTORE.THROTTLED" or "SHARDSTORE.OVERLOADED" or "NOSCRIPT" or "NOAUTH" or "CROSSSLOT")
        && !text.StartsWith("OOM tenant '", StringComparison.Ordinal)
        && !text.EndsWith("; no changes were made", StringComparison.Ordinal);
}
