using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>What one client, or all of them, may claim of this node. Everything a connection can hold is bounded by
/// these.</summary>
public sealed record ServerLimits
{
    /// <summary>Open client connections. Default 10000 (Redis' maxclients). Range 1–1000000. Beyond: the new one is
    /// answered "max number of clients reached" and closed.</summary>
    public int ConnectionsMax { get; init; } = 10_000;

    /// <summary>Requests of one connection that are being executed at once. Default 1024: deep enough to fill a
    /// batch of the log, small enough that 10000 connections cannot exhaust memory. Range 1–65536, a power of two.
    /// Beyond: the connection is not read until a reply has been sent, so deeper pipelines just wait.</summary>
    public int RequestsInFlightMax { get; init; } = 1024;

    /// <summary>Arguments and unsent replies that one connection may hold. Unit: bytes. Default 64 MiB. Beyond: the
    /// connection is not read until some are gone; a single larger request is still taken when it is alone.</summary>
    public long HeldBytesMax { get; init; } = 64L * 1024 * 1024;

    /// <summary>The same before login. Unit: bytes. Default 1 MiB.</summary>
    public long StrangerHeldBytesMax { get; } = 1024 * 1024;

    /// <summary>Connections of one address that have not logged in. Default 1000: as many as a service with large pools
    /// opens at once. Beyond: the new one is refused as when there are too many clients.</summary>
    public int StrangersMax { get; init; } = 1000;

    /// <summary>The same of all connections together. Unit: bytes. Default 1 GiB. Beyond: each has one request at a
    /// time, and who takes nothing for <see cref="CrowdedSendSecondsMax"/> is closed.</summary>
    public long AllHeldBytesMax { get; init; } = 1024L * 1024 * 1024;

    /// <summary>What all connections keep between commands: transactions, watches, subscriptions, tracked prefixes,
    /// blocked commands and names. Unit: bytes. Default: half of <see cref="AllHeldBytesMax"/>, and enough for the
    /// largest transaction. Beyond: a much larger connection is closed, or else the command is refused.</summary>
    public long AllStateBytesMax
    {
        get => field > 0 ? field : Math.Max(AllHeldBytesMax / 2, 48L << 20);
        init;
    }

    /// <summary>The hard limit for the buffers of all connections, and separately for their requests in progress. Unit:
    /// bytes. Default: half as much again as <see cref="AllHeldBytesMax"/>, and at least 96 MiB. Beyond: the connection
    /// with the largest buffers is closed, and requests above 16 KiB are refused.</summary>
    public long AllBufferBytesMax
    {
        get => field > 0 ? field : Math.Max(Math.Min(AllHeldBytesMax, long.MaxValue / 2) / 2 * 3, 96L << 20);
        init;
    }

    /// <summary>The memory for replies, from when they are built until they are sent. Default: a quarter of the heap.
    /// Beyond: the command gets an error.</summary>
    public ReplyBudget Replies { get; init; } = HeapLimits.OfThisProcess.Replies;

    /// <summary>Longest wait for a client to take a piece of its reply. Unit: seconds. Default 60 (Redis' soft limit
    /// time for slow readers). Range 1–3600. Beyond: the connection is closed.</summary>
    public int SendSecondsMax { get; } = 60;

    /// <summary>As <see cref="SendSecondsMax"/> while all clients together hold too much. Default 2: longer than a
    /// packet that is lost twice takes.</summary>
    public int CrowdedSendSecondsMax { get; init; } = 2;

    /// <summary>Longest pause within a large request while other clients wait to send theirs. Unit: seconds. Beyond:
    /// the connection is closed.</summary>
    public int StalledRequestSecondsMax { get; } = 10;

    /// <summary>Unaccepted connections in the kernel's queue. Default 511 (Redis' tcp-backlog).</summary>
    public int Backlog { get; } = 511;

    /// <summary>Idle time before TCP probes a client. Unit: seconds. Default 300 (Redis' tcp-keepalive).</summary>
    public int KeepAliveSeconds { get; } = 300;

    /// <summary>Commands queued between MULTI and EXEC. Default 65536. Beyond: the transaction is aborted.</summary>
    public int QueuedCommandsMax { get; } = 65_536;

    /// <summary>Their arguments. Unit: bytes. Default 30 MiB, what one entry of the log takes. Beyond: as
    /// above.</summary>
    public long QueuedBytesMax { get; init; } = 30L * 1024 * 1024;

    /// <summary>Keys watched by one connection. Default 65536. Beyond: WATCH is refused.</summary>
    public int WatchedKeysMax { get; } = 65_536;

    /// <summary>Channels and patterns that one connection listens to. Default 65536. Beyond: SUBSCRIBE is refused.
    /// </summary>
    public int SubscriptionsMax { get; } = 65_536;

    /// <summary>Sizes within one request.</summary>
    public RespLimits Request { get; } = RespLimits.Default with { KeptBytesMax = LargeRequests.KeptBytesMax };

    /// <summary>Throws naming the limit, the value and what is allowed.</summary>
    public void Validate()
    {
        Check(ConnectionsMax, 1, 1_000_000, nameof(ConnectionsMax));
        Check(RequestsInFlightMax, 1, 65_536, nameof(RequestsInFlightMax));
        Check(StrangersMax, 1, 1_000_000, nameof(StrangersMax));
        Check(SendSecondsMax, 1, 3_600, nameof(SendSecondsMax));
        Check(HeldBytesMax, 1, long.MaxValue, nameof(HeldBytesMax));
        Check(AllHeldBytesMax, 1, long.MaxValue, nameof(AllHeldBytesMax));
        if (!System.Numerics.BitOperations.IsPow2(RequestsInFlightMax))
            throw new ArgumentException(
                $"{nameof(RequestsInFlightMax)} is {RequestsInFlightMax}: a power of two is needed");
    }

    private static void Check(long value, long low, long high, string name)
    {
        if (value < low || value > high)
            throw new ArgumentException($"{name} is {value}: {low} to {high} is allowed");
    }
}
