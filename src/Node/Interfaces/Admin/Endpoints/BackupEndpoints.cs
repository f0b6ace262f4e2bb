using System.Diagnostics;
using System.Globalization;
using System.Net.Mime;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Backup;
using ShardStore.Node.Shards.Routing;
using ShardStore.Storage;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>The content of a shard as a stream. Its ETag is the content hash: who has that content already is told so
/// instead.</summary>
internal sealed class BackupEndpoints(AdminContext context)
{
    /// <summary>Header of both answers: everything acknowledged before the request lies at or below this index.
    /// </summary>
    public const string ConfirmedHeader = "ShardStore-Confirmed-Index";

    /// <summary>Streams at a time; each holds one chunk and the files of one checkpoint.</summary>
    private const int StreamsMax = 4;

    /// <summary>A client repeats a stage that is not complete after this time.</summary>
    private static readonly TimeSpan s_stageWait = TimeSpan.FromSeconds(3);

    private static readonly (string Word, CutStage Stage)[] s_stages =
        [.. Enum.GetValues<CutStage>().Select(stage => (stage.ToString().ToLowerInvariant(), stage))];

    private readonly BackupLedger _ledger = new();
    private int _streams;

    public static string TagOf(ulong contentHash) => $"\"{contentHash:x16}\"";

    public async Task ListAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var (others, missing) = await OtherNodes.AskAsync(context, http, reading, AdminJson.Default.BackupsView);
        var latest = _ledger.Shards.Concat(others.SelectMany(view => view.Shards))
            .Where(sent => reading.View.Map.Shard(sent.Shard) is not null)
            .OrderByDescending(sent => sent.UnixMs).DistinctBy(sent => sent.Shard).Reverse();
        await AdminContext.WriteAsync(
            http, new BackupsView { Shards = [.. latest], MissingNodes = missing }, AdminJson.Default.BackupsView);
    }

    public async Task AdvanceCutAsync(HttpContext http)
    {
        Query.Only(http, "stage");
        var (id, started) = (Path.Number(http, "id") ?? 0, Stopwatch.GetTimestamp());
        var stage = Query.Word(http, "stage", s_stages) ?? CutStage.Prepare;
        if (id <= 0)
            throw AdminProblem.BadQuery("id", Path.Text(http, "id"), "a whole number from 1");
        CutProgress progress;
        while ((progress = await context.Source.AdvanceCutAsync(id, stage).WaitAsync(http.RequestAborted))
            is { IsComplete: false, Failure: null } && Stopwatch.GetElapsedTime(started) < s_stageWait)
            await Task.Delay(stage == CutStage.Pause ? 1 : 20, http.RequestAborted);
        if (progress.Failure is { } failure)
            throw AdminProblem.Later(failure);
        await AdminContext.WriteAsync(
            http, new CutView(progress.IsComplete, progress.Shards), AdminJson.Default.CutView);
    }

    public async Task StreamAsync(HttpContext http)
    {
        Query.Only(http, "cut");
        var cut = Query.Number(http, "cut", usual: 0, (1, long.MaxValue));
        var known = KnownContentOf(http.Request);
        var reading = await context.ReadAsync(http.RequestAborted);
        var shard = Path.Number(http, "shard") is <= int.MaxValue and var id
            && ((cut != 0 && id > 0) || reading.View.Map.Shard((int)id) is not null)
            ? (int)id
            : throw AdminProblem.UnknownShard(Path.Text(http, "shard"), reading.View.Map);
        try
        {
            if (Interlocked.Increment(ref _streams) > StreamsMax)
                throw AdminProblem.Later($"this node is already streaming {StreamsMax} backups; try again later");
            var answer = cut == 0
                ? await context.Source.OpenBackupAsync(shard, known, http.RequestAborted)
                : await context.Source.TakeFromCutAsync(cut, shard, known);
            await WriteAsync(http, reading, shard, answer);
        }
        finally
        {
            Interlocked.Decrement(ref _streams);
        }
    }

    private async Task WriteAsync(HttpContext http, ClusterReading reading, int id, BackupAnswer answer)
    {
        using var source = answer.Source;
        switch (answer.Kind)
        {
            case BackupAnswerKind.NotLed:
                throw AdminProblem.NotLed(WhoLeads(reading, id, answer.LeaderNode));
            case BackupAnswerKind.NotNow:
                throw AdminProblem.Later(answer.Reason);
        }
        var shard = answer.Shard ?? reading.View.Map.Shard(id)!;
        http.Response.Headers.ETag = TagOf(source?.ContentHash ?? answer.ContentHash);
        http.Response.Headers[ConfirmedHeader] = answer.ConfirmedIndex.ToString(CultureInfo.InvariantCulture);
        if (source is null)
        {
            http.Response.StatusCode = StatusCodes.Status304NotModified;
            if (HttpMethods.IsGet(http.Request.Method))
                _ledger.Record(reading, shard.Id, bytes: null);
            return;
        }
        http.Response.ContentType = MediaTypeNames.Application.Octet;
        if (HttpMethods.IsHead(http.Request.Method))
            return;
        try
        {
            await BackupWriter.WriteAsync(
                http.Response.Body, HeadOf(reading, shard, answer.ConfirmedIndex, source), source, http.RequestAborted);
            _ledger.Record(reading, shard.Id, source.TotalBytes);
        }
        catch (Exception failure) when (failure is StorageCorruptException or IOException)
        {
            // Some of it is on its way: the missing end tells the reader, this line the operator.
            AdminLog.Failed(context.Logger, http.Request.Method, http.Request.Path, failure);
            http.Abort();
        }
    }

    private static BackupHead HeadOf(
        ClusterReading reading, ShardEntry shard, ulong confirmedIndex, ISnapshotSource source) => new()
        {
            ClusterId = reading.View.Map.ClusterId,
            Shard = shard.Id,
            FirstSlot = shard.FirstSlot,
            LastSlot = shard.LastSlot,
            Index = source.State.AppliedIndex,
            Term = source.State.AppliedTerm,
            ConfirmedIndex = confirmedIndex,
            ContentHash = source.ContentHash,
            ChunkCount = source.ChunkCount,
            TotalBytes = source.TotalBytes,
        };

    private static string WhoLeads(ClusterReading reading, int shard, int leader)
    {
        var self = reading.NameOf(reading.SelfNode);
        if (leader == 0 || leader == reading.SelfNode || reading.Find(leader) is not { } node)
            return $"shard {shard}: {self} does not lead it and does not know its leader; try again";
        return $"shard {shard}: {node.Name} leads it, not {self}; use http://{node.Host}:{node.AdminPort}";
    }

    /// <summary>RFC 9110: a list of tags, of which weak ones count as well here, or '*' for all there are. Tags of
    /// other resources fit nothing.</summary>
    private static KnownContent KnownContentOf(HttpRequest request)
    {
        if (request.Headers.IfNoneMatch.Count == 0)
            return KnownContent.None;
        if (!EntityTagHeaderValue.TryParseList(request.Headers.IfNoneMatch, out var tags))
            throw AdminProblem.BadQuery("If-None-Match", request.Headers.IfNoneMatch.ToString(), "ETags, or *");
        var hashes = new List<ulong>();
        foreach (var tag in tags)
        {
            if (tag.Tag.Length == 18 && ulong.TryParse(
                tag.Tag.AsSpan(1, 16), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var hash))
                hashes.Add(hash);
        }
        return new KnownContent(hashes, IsAny: tags.Contains(EntityTagHeaderValue.Any));
    }
}
