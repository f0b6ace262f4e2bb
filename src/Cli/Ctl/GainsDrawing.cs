using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>Draws `ctl gains`.</summary>
internal static class GainsDrawing
{
    public static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var gains = client.Parse(json, AdminJson.Default.GainsView);
        screen.Say(gains.Overloads.Sentence);
        var times = Table("time of all nodes", "measured>", "without moves>", "avoided>");
        AddTime(times, "over capacity", gains.OverCapacity);
        AddTime(times, "over the threshold", gains.OverThreshold);
        screen.Write(times);
        var moves = gains.Moves;
        screen.Say($"The time without moves is an estimate. Leader transfers: {moves.LeaderTransfers}, replica moves: "
            + $"{moves.ReplicaMoves}, splits and merges: {moves.SplitsAndMerges}, failures: {moves.Failures}. They "
            + $"copied {Quantity.Bytes(moves.CopiedBytes)} in {Quantity.Seconds(moves.CopySeconds)}.");
        if (gains.Events.Count == 0)
        {
            screen.Say("No event is announced in the policy's profiles.");
            return;
        }
        var events = Table("event", "for", "start (UTC)", "lasts>", "factor>", "state", "why");
        foreach (var one in gains.Events)
        {
            events.Row(
                Text(one.Name), Text(one.Scope), Text(Quantity.Time(one.StartUnixMs)),
                Text(Quantity.Seconds((one.EndUnixMs - one.StartUnixMs) / 1000.0)), Text(Quantity.Number(one.Factor)),
                StateOf(one.State), Text(one.Reason));
        }
        screen.Write(events);
    }

    private static void AddTime(FittedTable table, string name, OverloadTimeView time) => table.Row(
        Text(name), Text(Quantity.Seconds(time.Seconds)), Text(Quantity.Seconds(time.SecondsWithoutMoves)),
        Text((time.SecondsAvoided < 0 ? "-" : "") + Quantity.Seconds(Math.Abs(time.SecondsAvoided))));

    private static Cell StateOf(string state) => state switch
    {
        "notReady" => Text("not ready", "red"),
        "preparing" => Text(state, "yellow"),
        "absent" => Text("did not occur"),
        _ => Text(state),
    };
}
