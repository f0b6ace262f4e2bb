using Microsoft.AspNetCore.Http;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Changes;
using ShardStore.Node.Interfaces.Admin.Access;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Creates, lists and deletes change streams.</summary>
internal sealed class ChangeStreamEndpoints(AdminContext context)
{
    private const int NameLengthMax = 64;

    /// <summary>Covers an election.</summary>
    private const long WaitMicros = 7_000_000;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(25);

    public async Task AllAsync(HttpContext http)
    {
        ChangeDefinition[] definitions = [.. (await context.ReadAsync(http.RequestAborted)).View.Changes.Definitions];
        var states = definitions is [] ? [] : await context.Source.SurveyAsync(definitions, http.RequestAborted);
        await AdminContext.WriteAsync(
            http, Array.ConvertAll(states, ChangeStreamViews.Of), AdminJson.Default.IReadOnlyListChangeStreamView);
    }

    /// <summary>Returns once every shard captures its changes.</summary>
    public async Task CreateAsync(HttpContext http)
    {
        // Whoever may read the stream learns the keys and values, whatever the rules for those keys are.
        context.Gate.CheckRole(http, Caller.Of(http)!, AdminRoles.Backup);
        var stop = http.RequestAborted;
        var request = await AdminContext.BodyAsync(http, AdminJson.Default.ChangeStreamRequest);
        var wanted = DefinitionOf(Path.Text(http, "name"), request);
        var reading = await context.ReadAsync(stop);
        if (ChangeStreamLedger.Refuse(reading.View.Changes, wanted) is { } refusal)
            throw AdminProblem.Refused(refusal);
        if (request.Adopt == true)
            reading.Require(Features.ResilientStreams, "Adopting a stream");
        else if (reading.View.Changes.Find(wanted.Name) is null)
            await RequireFreeKeysAsync(wanted, stop);
        reading = await context.ChangeAsync(
            new CreateChangeStream(wanted), (result, view) => view.Changes.Version >= result.Id, stop);
        var state = await AwaitAsync(
            Find(reading, wanted.Name), state => state.CountConnectedSlots() == HashSlot.Count,
            state => $"the change stream is defined, but only {state.CountConnectedSlots()} of {HashSlot.Count} slots "
                + $"have reached it{(ChangeStreamViews.Of(state).Problem is { } problem ? $" ({problem})" : "")}; "
                + "repeat the command to wait for the others", stop);
        await AdminContext.WriteAsync(http, ChangeStreamViews.Of(state), AdminJson.Default.ChangeStreamView);
    }

    /// <summary>Returns once nothing is appended to the streams any more.</summary>
    public async Task DeleteAsync(HttpContext http)
    {
        var stop = http.RequestAborted;
        var definition = Find(await context.ReadAsync(stop), Path.Text(http, "name"));
        await context.ChangeAsync(
            new DeleteChangeStream(definition.Id), (_, view) => view.Changes.Find(definition.Name)?.Id != definition.Id,
            stop);
        var state = await AwaitAsync(
            definition, state => state.Partitions.All(partition => partition is { IsDefined: false }),
            _ => "the change stream is deleted, but the shard of one of its keys has not confirmed that yet", stop);
        await AdminContext.WriteAsync(http, ChangeStreamViews.Of(state), AdminJson.Default.ChangeStreamView);
    }

    private static ChangeDefinition Find(ClusterReading reading, string name) => reading.View.Changes.Find(name)
        ?? throw AdminProblem.UnknownChangeStream(name, reading.View.Changes.Definitions.Select(each => each.Name));

    private static long InRange(string field, long value, long min, long max) => value >= min && value <= max ? value
        : throw AdminProblem.BadBody($"{field} {value}: must be from {min} to {max}");

    private ChangeDefinition DefinitionOf(string name, ChangeStreamRequest request)
    {
        // A colon would let the partitions of one stream have the name of another.
        if (name.Length is 0 or > NameLengthMax
            || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
            throw AdminProblem.BadBody($"name '{name}': must be 1 to {NameLengthMax} letters, digits or any of - _ .");
        if (request is { AllDatabases: true, Database: not null })
            throw AdminProblem.BadBody("database and allDatabases cannot be combined");
        var standard = new ChangeDefinition(name);
        var match = request.Match ?? standard.Match;
        InRange("the length of match", match.Length, 1, ChangeStreamRequest.MatchLengthMax);
        var partitions = (int)InRange("partitions", request.Partitions ?? 1, 1, ChangeDefinition.PartitionsMax);
        return standard with
        {
            Match = match,
            Database = request.AllDatabases == true ? ChangeDefinition.AllDatabases
                : (int)InRange("database", request.Database ?? 0, 0, context.Source.DatabaseCount - 1),
            HasValues = request.HasValues ?? false,
            Partitions = partitions,
            RetentionMs = 1000 * InRange("retentionSeconds", request.RetentionSeconds ?? standard.RetentionMs / 1000,
                ChangeStreamRequest.RetentionSecondsMin, ChangeStreamRequest.RetentionSecondsMax),
            BytesMax = InRange($"bytesMax of {partitions} partitions", request.BytesMax ?? standard.BytesMax,
                partitions * ChangeStreamRequest.BytesMin, ChangeStreamRequest.BytesLimit),
            BacklogBytesMax = InRange("backlogBytesMax", request.BacklogBytesMax ?? standard.BacklogBytesMax,
                ChangeStreamRequest.BytesMin, ChangeStreamRequest.BacklogBytesLimit),
        };
    }

    private async Task RequireFreeKeysAsync(ChangeDefinition wanted, CancellationToken stop)
    {
        var state = await AwaitAsync(
            wanted, state => !state.Partitions.Contains(null),
            _ => $"the shard of {ChangeDefinition.KeyPrefix}{wanted.Name} is not available, so nothing was changed",
            stop);
        // Another caller may just have created the same stream.
        if (state.Partitions.FirstOrDefault(partition => partition!.IsOccupied) is { } occupied
            && (await context.ReadAsync(stop)).View.Changes.Find(wanted.Name) is null)
        {
            throw AdminProblem.Refused($"the key {wanted.DestinationOf(occupied.Partition)} already exists in database "
                + $"{wanted.DestinationDatabase()}; delete or rename it, choose another name, or adopt it if it is "
                + "an earlier change stream");
        }
    }

    private async Task<ChangeStreamState> AwaitAsync(
        ChangeDefinition definition, Func<ChangeStreamState, bool> isDone, Func<ChangeStreamState, string> failure,
        CancellationToken stop)
    {
        var deadlineMicros = context.Source.Clock.MonotonicMicros + WaitMicros;
        while (true)
        {
            var state = (await context.Source.SurveyAsync([definition], stop))[0];
            if (isDone(state))
                return state;
            if (context.Source.Clock.MonotonicMicros > deadlineMicros)
                throw AdminProblem.Later(failure(state));
            await Task.Delay(s_pause, stop);
        }
    }
}
