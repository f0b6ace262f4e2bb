using System.CommandLine;
using ShardStore.Cli.Settings;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl veto ID [--minutes 60] [--reason TEXT]`: nothing is proposed for the shard for that long.</summary>
internal static class VetoCommand
{
    private static readonly Setting<int> Minutes = SettingKinds.Whole(
        "minutes", "minutes", VetoRequest.MinutesDefault, (1, RecommendationRules.VetoMinutesMax),
        "How long to keep the shard in place.");

    private static readonly Setting<string> Reason = new(
        "reason", "text", $"at most {VetoRequest.ReasonMax} characters", "A reason, which is shown to other operators.",
        text => text.Length <= VetoRequest.ReasonMax ? new Parsed<string>(text) : null)
    {
        DefaultWords = "none",
    };

    private static readonly CtlView View = new("veto", "", "", (client, json, screen) =>
    {
        var row = client.Parse(json, AdminJson.Default.RecommendationView);
        screen.Say($"recommendation {row.Id} is {row.State}: shard {row.Shard} stays until "
            + Quantity.Time(row.VetoedUntilUnixMs) + MoveViews.OtherHalf(row));
    });

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var id = new Argument<string>("id") { Description = Arguments.Recommendation.Help };
        var command = new Command("veto", "Veto a recommendation and keep its shard in place for a while.") { id };
        var options = new SettingOptions(command, [Minutes, Reason]);
        command.SetAction(async (parsed, stop) =>
        {
            var number = Arguments.Get(Arguments.Recommendation, parsed.GetValue(id));
            var values = new SettingValues(options.Given(parsed), _ => null, file: null);
            var request = new VetoRequest(
                values.Get(Minutes), values.TryGet(Reason, out var reason) ? reason : null);
            using var session = open(parsed);
            var changed = await session.Client.PostAsync(
                $"recommendations/{number}/veto", request, AdminJson.Default.VetoRequest, stop);
            return await session.ShowAsync(View, _ => Task.FromResult(changed), _ => true, stop);
        });
        return command;
    }
}
