using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Blocking;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>Delays a connection's next command until the cluster is in the state that a single server would be in: the
/// clients that waited for its pushes are served, and its scripts are known. It also enforces CLIENT PAUSE. Owned by
/// the connection's loop.</summary>
internal sealed class CommandPrerequisites(RespConnection connection)
{
    /// <summary>After this time, no further step is started for the same command.</summary>
    private const long PatienceMicros = 5_000_000;

    private readonly ConnectionSession _session = connection.Session;
    private volatile bool _isBusy;
    private long _deadlineMicros;
    private int _checkedDigests;

    public bool IsBusy => _isBusy;

    /// <summary>If this returns false, it must be called again when the connection is idle and this is not busy.
    /// </summary>
    public bool AreMet(CommandSpec command, ArgumentList arguments, bool isIdle)
    {
        if (_session.Server.Pause.IsOn && IsPaused(AllCommands.Table.Resolve(arguments) ?? command))
            return false;
        if (command.Name == "exec" && _deadlineMicros == 0)
            PushedKeys.NoteWatches(_session);
        if (_session.Pushed is { } pushed && !AreWaitersServed(pushed, command, arguments, isIdle))
            return false;
        if (_session is { IsStandalone: true, IsAuthenticated: true } && !AreKnown(DigestsIn(command, arguments)))
            return false;
        (_deadlineMicros, _checkedDigests) = (0, 0);
        return true;
    }

    private static ArgumentList DigestsIn(CommandSpec command, ArgumentList arguments) => command.Name switch
    {
        "evalsha" or "evalsha_ro" when arguments.Count > 1 => arguments.Slice(1, 1),
        "script" when arguments.Count > 2 && Token.Is(arguments[1], "EXISTS"u8) => arguments.Slice(2),
        _ => default,
    };

    private bool IsPaused(CommandSpec command)
    {
        _isBusy = true;
        if (_session.Server.Pause.TryHold(_session, command, Resume))
            return true;
        _isBusy = false;
        return false;
    }

    private void Resume()
    {
        _isBusy = false;
        connection.Post();
    }

    private bool AreWaitersServed(PushedKeys pushed, CommandSpec command, ArgumentList arguments, bool isIdle)
    {
        if (!pushed.IsOutdated(_session.LastUsedMicros))
        {
            if (!pushed.Precede(command, arguments))
                return true;
            if (!isIdle || (pushed.TakeNext() is { } key && TryStart(_session.Server.Questions.ServeWaiters, key)))
                return false;
        }
        _session.Pushed = null;
        return true;
    }

    private bool AreKnown(ArgumentList digests)
    {
        while (_checkedDigests < digests.Count)
        {
            var digest = digests[_checkedDigests++];
            if (digest.Length == ScriptDirectory.DigestLength && _session.Server.Scripts.FindScript(digest) is null)
                return !TryStart(_session.Server.Questions.FetchScript, digest.ToArray());
        }
        return true;
    }

    private bool TryStart(Action<byte[], Action> step, byte[] subject)
    {
        var nowMicros = _session.Server.NowMicros;
        if (_deadlineMicros == 0)
            _deadlineMicros = nowMicros + PatienceMicros;
        if (nowMicros > _deadlineMicros)
            return false;
        _isBusy = true;
        step(subject, Resume);
        return true;
    }
}
