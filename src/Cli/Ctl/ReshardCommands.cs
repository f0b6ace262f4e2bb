using System.CommandLine;
using ShardStore.Cli.Settings;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl split`, `ctl merge` and `ctl reshards`. With --watch, a split or merge is followed to its end, and
/// the exit code says how it ended.</summary>
internal static class ReshardCommands
{
    private const string Resource = "reshards";

    private static readonly Setting<int> Slot = SettingKinds.Whole("slot", "slot", 0, (1, ShardMap.SlotCount - 1), "");

    private static readonly Setting<IReadOnlyList<int>> At = new(
        "at", "slots",
        $"1 to {ReshardRules.ChildrenMax - 1} comma-separated slots from 1 to {ShardMap.SlotCount - 1}",
        "The first slot of each new shard after the first one.", ParseSlots)
    {
        DefaultWords = "the middle of the shard's slots",
    };

    private static readonly Setting<bool> Force = SettingKinds.Flag(
        "force", "Split even if multi-key commands have used keys on both sides; they will fail with CROSSSLOT.");

    private static readonly Setting<int> Cancel = SettingKinds.Whole(
        "cancel", "id", 0, (1, int.MaxValue), "Cancel this split or merge, if it is still aligning or copying.") with
    { DefaultWords = "none" };

    public static Command BuildSplit(Func<ParseResult, CtlSession> open)
    {
        var shard = new Argument<string>("shard") { Description = Arguments.Shard.Help };
        var command = new Command("split",
            "Split a shard into new shards. With --watch, wait until the split has finished.") { shard };
        var options = new SettingOptions(command, [At, Force]);
        command.SetAction(async (parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), _ => null, file: null);
            var request = new ReshardRequest(
                "split", [Arguments.Get(Arguments.Shard, parsed.GetValue(shard))],
                values.TryGet(At, out var cuts) ? cuts : null, values.Get(Force));
            using var session = open(parsed);
            return await RunAsync(session, request, stop);
        });
        return command;
    }

    public static Command BuildMerge(Func<ParseResult, CtlSession> open)
    {
        Argument<string>[] shards =
        [
            new("shard") { Description = "The shard whose nodes will hold the new shard." },
            new("other") { Description = "A shard whose slots are adjacent to those of the first." },
        ];
        var command = new Command("merge",
            "Merge two adjacent shards into a new shard. With --watch, wait until the merge has finished.")
        {
            shards[0], shards[1],
        };
        command.SetAction(async (parsed, stop) =>
        {
            var request = new ReshardRequest(
                "merge", [.. shards.Select(shard => Arguments.Get(Arguments.Shard, parsed.GetValue(shard)))]);
            using var session = open(parsed);
            return await RunAsync(session, request, stop);
        });
        return command;
    }

    public static Command BuildList(Func<ParseResult, CtlSession> open)
    {
        var command = new Command(Resource, "List running, finished and proposed splits and merges, or cancel one.");
        var options = new SettingOptions(command, [Cancel]);
        command.SetAction(async (parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), _ => null, file: null);
            var cancels = values.TryGet(Cancel, out var id);
            using var session = open(parsed);
            if (!cancels)
                return await session.ShowAsync(new CtlView(Resource, "", Resource, ReshardViews.DrawAll), stop);
            var view = new CtlView(Resource, "", $"{Resource}/{id}/cancel", ReshardViews.DrawOne);
            return await session.ShowAsync(view, ct => session.Client.PostAsync(view.Path, ct), _ => true, stop);
        });
        return command;
    }

    private static async Task<int> RunAsync(CtlSession session, ReshardRequest request, CancellationToken stop)
    {
        var client = session.Client;
        ReshardView Parse(string json) => client.Parse(json, AdminJson.Default.ReshardView);
        var started = await client.PostAsync(Resource, request, AdminJson.Default.ReshardRequest, stop);
        var view = new CtlView(Resource, "", $"{Resource}/{Parse(started).Id}", ReshardViews.DrawOne)
        {
            Judge = (_, json) => Parse(json).Stage == "Failed" ? ExitCode.Failed : ExitCode.Done,
        };
        return await session.ShowAsync(
            view, ct => session.Watch ? client.GetAsync(view.Path, ct) : Task.FromResult(started),
            json => Parse(json).EndedUnixMs is not null, stop);
    }

    private static Parsed<IReadOnlyList<int>>? ParseSlots(string text)
    {
        var slots = Array.ConvertAll(text.Split(',', StringSplitOptions.TrimEntries), slot => Slot.Parse(slot));
        return slots.Length < ReshardRules.ChildrenMax && slots.All(slot => slot is not null)
            ? new Parsed<IReadOnlyList<int>>([.. slots.Select(slot => slot!.Value).Order()])
            : null;
    }
}
