using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>One call of a command: its arguments, its reply, and what its execution observed.</summary>
public class Invocation
{
    public const ulong UnknownVersion = ulong.MaxValue;

    /// <summary>A new call and its buffers, up to the first bytes of the reply.</summary>
    private const int PrefetchedLines = 11;

    /// <summary>The first argument is the command's name.</summary>
    public RespArguments Arguments { get; } = new();

    /// <summary>Empty before the execution. Its <see cref="RespWriter.Protocol"/> is the client's.</summary>
    public RespWriter Reply { get; } = new();

    public CommandSpec Spec { get; set; } = CommandSpec.None;

    /// <summary>The database that is selected when the call begins.</summary>
    public int Database { get; set; }

    /// <summary>The call goes through the log. For a transaction, this depends on its commands.</summary>
    public bool IsWrite { get; set; }

    /// <summary>The cluster's <see cref="CommandLevel"/> when the call arrived.</summary>
    public int Level { get; set; }

    /// <summary>How much a command of a write may pop, sort or build: a power of two, or 0 for no limit. The leader
    /// chooses it. With <see cref="Features.LoggedWriteLimit"/> it is part of the log entry, so that all replicas
    /// apply the same limit whatever their own memory is.</summary>
    public int MemoryBytesMax { get; set; }

    /// <summary>The limit that the replicas will apply.</summary>
    internal int LoggedMemoryBytesMax => Features.LoggedWriteLimit.IsEnabledAt(Level) ? MemoryBytesMax : 0;

    /// <summary>Only forwarded writes have one. Their reply stays empty if it is not their turn.</summary>
    public WriteTicket Ticket { get; set; }

    /// <summary>Identifies a client that must not be notified of its own changes, and is otherwise 0. It is not in the
    /// log, so only the leader knows it.</summary>
    public long Writer { get; set; }

    /// <summary>The numbers of keys that a read found and did not find.</summary>
    public int KeysFound { get; set; }

    public int KeysMissed { get; set; }

    /// <summary>A read is to set <see cref="ChangedVersion"/>.</summary>
    public bool WantsVersion { get; set; }

    /// <summary>The keys of a read have not changed since this version of their shard.</summary>
    public ulong ChangedVersion { get; set; } = UnknownVersion;

    /// <summary>The <see cref="CausedWork"/> of its execution, in <see cref="RequestUnits"/>.</summary>
    public int CausedUnits { get; set; }

    /// <summary>Receives the keys that were not found, unless it is null.</summary>
    public List<(int Database, byte[] Key)>? MissedKeys { get; set; }

    /// <summary>The unexpected exception that the reply reports. The caller logs and counts it.</summary>
    public Exception? Failure { get; set; }

    /// <summary>Null unless the call contains scripts.</summary>
    public ScriptCall? Script { get; set; }

    /// <summary>What a log entry contains for the call.</summary>
    public RespArguments Logged => Script?.Effects ?? Arguments;

    /// <summary>The key whose whole value the call reads or rewrites. Empty if there is none.</summary>
    public ReadOnlySpan<byte> ValueKey
    {
        get
        {
            if (!IsWrite)
                return Spec.HasSingleKey ? Arguments[1] : [];
            var arguments = Arguments.List;
            return ShardCommands.Table.Unwrap(Spec, ref arguments) is { Keys: [var first, ..] } spec
                && spec.Has(CommandFlags.Rewrites) ? arguments[first.Index] : [];
        }
    }

    public void Prefetch() => CpuCache.Prefetch(this, PrefetchedLines);

    /// <summary>Forgets the previous call, except for its arguments and its scripts.</summary>
    protected void Reset(int protocol)
    {
        Reply.Clear();
        (Reply.Protocol, Reply.MayOverdraw) = (protocol, false);
        (Spec, IsWrite, Ticket, Writer) = (CommandSpec.None, false, default, 0);
        Database = Level = MemoryBytesMax = KeysFound = KeysMissed = CausedUnits = 0;
        (MissedKeys, Failure, WantsVersion, ChangedVersion) = (null, null, false, UnknownVersion);
    }
}
