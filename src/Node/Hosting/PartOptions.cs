using System.Diagnostics;
using System.Numerics;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Control.Consensus;
using ShardStore.Node.Control.Purging;
using ShardStore.Node.Control.Standby;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Hosting;

/// <summary>What each part of a node runs with, from the node's settings and from who it is.</summary>
internal sealed class PartOptions(NodeOptions options, ClusterMembership identity, string diskId, EncryptionKey? key)
{
    private const int ClusterIdDigits = 16;
    private const int HibernateAfterMs = 3_000;
    private const long StoreMemoryBytesMin = 4L << 20;

    /// <summary>A store needs 160 KiB of tables for each GiB that it could hold. This limits their sum.</summary>
    private const long AllStoresCapacityBytes = 64L << 30;
    private const long ReadCacheBytesMax = 16L << 30;
    private const int ReadCacheDivisor = 8;

    /// <summary>The kernel repeats a lost packet after 200 ms at the soonest.</summary>
    private const int UnacknowledgedMsMin = 300;

    public TransportOptions Transport => new()
    {
        Node = identity.Number,
        Name = options.Id,
        ClusterId = identity.ClusterId,
        DiskId = diskId,
        // Links so long that elections are slow lose more time to a lost packet, too.
        UnacknowledgedMsMax = Math.Max(UnacknowledgedMsMin, options.ElectionMs / 2),
        Listen = options.PeerListen,
    };

    public RespServerOptions Clients => new()
    {
        SavePath = SavePath,
        IsEncrypted = key is not null,
        Listen = options.Listen,
        StandaloneListen = options.StandaloneListen,
        StandaloneTlsListen = options.Tls.StandaloneListen,
        Limits = new ServerLimits
        {
            HeldBytesMax = (long)options.ClientMb << 20,
            AllHeldBytesMax = (long)options.ClientsMb << 20,
        },
    };

    public StoreOptions Stores
    {
        get
        {
            var total = (long)options.MemoryMb << 20;
            // The cluster's shard count is not known yet, and may be far above that of a new cluster.
            var stored = Directory.Exists(StoresPath) ? Directory.EnumerateDirectories(StoresPath).Count() : 0;
            var stores = Math.Max(1, options.Shards ?? Math.Max(options.Loops, stored));
            var ofOne = Math.Min(total, Math.Max(total, AllStoresCapacityBytes) / stores);
            return new StoreOptions
            {
                TotalMemoryBytes = total,
                ReadCacheBytes = Math.Min(total / ReadCacheDivisor, ReadCacheBytesMax),
                MemoryBytes = Math.Clamp(
                    (long)BitOperations.RoundUpToPowerOf2((ulong)ofOne), StoreMemoryBytesMin, AllStoresCapacityBytes),
            };
        }
    }

    public ReplicaHostOptions Host => new()
    {
        Node = identity.Number,
        InitialNodes = identity.NodeCount,
        // The lanes of forwarded writes are derived from it, so it must never repeat.
        Seed = (ulong)Random.Shared.NextInt64(),
        CheckpointBytes = (long)options.CheckpointMb << 20,
        DiskReserveBytes = (long)options.DiskReserveMb << 20,
        ScrubBytesPerSecond = (long)options.ScrubMbPerSecond << 20,
        Raft = new RaftOptions
        {
            ElectionTimeoutMs = options.ElectionMs,
            HeartbeatMs = options.HeartbeatMs,
            HasLeases = options.LeaseReads,
            Quiesce = true,
            QuiesceAfterHeartbeats = Math.Max(HibernateAfterMs, 2 * options.ElectionMs) / options.HeartbeatMs,
            // So that a node that died is replaced in half the time that a silent one is waited for.
            PromiseMs = Math.Max(options.ElectionMs * 2 / 5, Math.Min(options.ElectionMs, 3 * options.HeartbeatMs)),
        },
    };

    public NodeFounding Founding => new()
    {
        ClusterId = NewClusterId(),
        NodeCount = identity.NodeCount,
        Shards = options.Shards
            ?? DefaultCounts.Shards(identity.NodeCount, options.Loops, options.Replicas, options.MemoryMb),
        Replicas = options.Replicas,
        SplitsByDefault = SplitsByDefault,
        SeasonMs = options.ForecastSeasonMs,
        Purge = new PurgeSeams
        {
            ListStoreDirectories = () => [.. new DirectoryInfo(StoresPath).GetDirectories().Select(each => each.Name)],
            FindRdbFile = beforeMs => new FileInfo(SavePath) is { Exists: true } file
                && file.LastWriteTimeUtc < DateTimeOffset.FromUnixTimeMilliseconds(beforeMs) ? file.FullName : null,
        },
        Standby = new StandbySeams
        {
            Source = SourceOf(options),
            DefaultPolicy = () => PolicyDocument.Write(BalancingPolicy.Default with { Mode = options.Balancer }),
        },
        Self = new NodeRecord(
            identity.Number, options.Id, HexId, options.Announce.Host, options.Announce.Port, options.PeerListen.Port,
            options.AnnounceAdminPort, options.Zone, options.CapacityCores, Draining: false)
        {
            PeerHost = options.PeerAnnounce.Host,
            Region = options.Region,
            DiskId = diskId,
            Limits = new NodeLimits(
                new DriveInfo(options.Dir).TotalSize, (long)options.DiskReserveMb << 20, (long)options.MemoryMb << 20,
                options.CapacityDiskMb * (1 << 20), options.CapacityNetworkMb * (1 << 20)),
            TlsPort = options.Tls.Listen is null ? 0 : options.Tls.AnnouncePort,
            IsAdminTls = options.Tls.Admin,
            InnerAdminPort = IsLoopback(options.Announce.Host) && !IsLoopback(options.PeerAnnounce.Host)
                ? options.AdminListen.Port : 0,
        },
    };

    /// <summary>Of a cluster whose own state is ordered by DotNext.</summary>
    public OrderSettings Order => new()
    {
        Directory = Path.Combine(options.Dir, "order"),
        Key = key,
        FoundingNodes = identity.NodeCount,
        ElectionMs = options.ElectionMs,
        HeartbeatMs = options.HeartbeatMs,
    };

    public static BackupSettings? SourceOf(NodeOptions options) =>
        options.Standby is var (location, keyFile) ? new(location, RetentionMs: 0, keyFile, StartedMs: 0) : null;

    private static bool IsLoopback(string host) => new UriBuilder(Uri.UriSchemeHttp, host).Uri.IsLoopback;

    public AppendLog OpenLog() => AppendLog.Open(
        EncryptedFileSystem.Over(DiskFileSystem.Instance, key), Path.Combine(options.Dir, "log"), new());

    public RootedStores OpenStores(ILogger logger) => new(
        new FasterStoreEngine(Stores with
        {
            Key = key,
            MaySeal = true,
            OnSealingFailed = (directory, failure) => ControllerLog.SealingFailed(logger, directory, failure.Message),
        }),
        StoresPath);

    public ModelsInForce NewModels(ILogger logger)
    {
        ModelsInForce? models = null;
        var founding = LoadForecaster(pause: () => models?.Pause?.Invoke());
        if (founding.Forecaster.ModelProblem is { } problem)
            ControllerLog.ModelUnusable(logger, problem);
        return models = new ModelsInForce(founding, LoadForecaster);
    }

    /// <summary>With the model of the start. One that cannot be used is told by the forecaster, which goes on without
    /// it.</summary>
    private LoadedForecaster LoadForecaster(Action pause)
    {
        LstmForecaster? model;
        string? problem;
        if (options.ModelPath is { } path)
            LstmForecaster.TryLoad(path, out model, out problem);
        else
            LstmForecaster.TryLoadShippedOnDemand(pause, out model, out problem);
        return With(model, problem);
    }

    /// <summary>With a model that the cluster was given.</summary>
    public static LoadedForecaster LoadForecaster(ModelRecord model, ReadOnlyMemory<byte> onnx)
    {
        LstmForecaster.TryLoad(onnx, $"model {model.Number}", out var lstm, out var problem);
        return With(lstm, problem);
    }

    private static LoadedForecaster With(LstmForecaster? model, string? problem) =>
        new(DemandForecaster.Standard(model, problem, Stopwatch.GetTimestamp), model);

    private string HexId => options.Enter is null
        ? BootstrapLayout.HexIdOf(identity.ClusterId, options.Id)
        : BootstrapLayout.HexIdOf(identity.ClusterId, options.Id, identity.Number);

    private string SavePath => Path.GetFullPath(options.RedisServer?.SavePath ?? Path.Combine(options.Dir, "dump.rdb"));

    private string StoresPath => Path.Combine(options.Dir, "shards");

    private bool SplitsByDefault => options.Shards is null;

    /// <summary>Random, because the same addresses may have been another cluster before, whose backups are kept. By an
    /// id that comes from its random disk id, a restarted node recognizes a cluster that it has bootstrapped.</summary>
    private string NewClusterId() => SplitsByDefault
        ? Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(diskId)))[..ClusterIdDigits]
        : RandomNumberGenerator.GetHexString(ClusterIdDigits, lowercase: true);
}
