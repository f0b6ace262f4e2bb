using System.CommandLine;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl approve ID`: lets a proposal start in its window, where the policy asks for that.</summary>
internal static class ApproveCommand
{
    private static readonly CtlView View = new("approve", "", "", (client, json, screen) =>
    {
        var row = client.Parse(json, AdminJson.Default.RecommendationView);
        screen.Say(
            $"recommendation {row.Id} ({Terms.Of(row.Kind)} of shard {row.Shard} from {row.From} to {row.To}) is "
            + $"{row.State} until {Quantity.Time(row.ApprovedUntilUnixMs)}{MoveViews.OtherHalf(row)}");
    });

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var id = new Argument<string>("id") { Description = Arguments.Recommendation.Help };
        var command = new Command("approve",
            "Approve a recommendation, so that it starts within its time window.") { id };
        command.SetAction(async (parsed, stop) =>
        {
            var number = Arguments.Get(Arguments.Recommendation, parsed.GetValue(id));
            using var session = open(parsed);
            var changed = await session.Client.PostAsync($"recommendations/{number}/approve", stop);
            return await session.ShowAsync(View, _ => Task.FromResult(changed), _ => true, stop);
        });
        return command;
    }
}
