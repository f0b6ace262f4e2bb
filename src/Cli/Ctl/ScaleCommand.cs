using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using ShardStore.Balancer;
using ShardStore.Cli.Settings;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl scale`: shows the schedule of the cluster's size, or changes the policy's rules for it.</summary>
internal static class ScaleCommand
{
    private static readonly Setting<ScalingMode> s_mode = SettingKinds.Choice(
        "mode", ScalingMode.Recommend, "Set scaling.mode in the policy.") with
    { Default = null, DefaultWords = "unchanged" };

    private static readonly Setting<int> s_min = Count("min-nodes", 1, "Set scaling.minNodes in the policy.");

    private static readonly Setting<int> s_max =
        Count("max-nodes", 0, "Set scaling.maxNodes in the policy. 0 removes the limit.");

    private static readonly CtlView s_view = new(
        "scale", "Show how many nodes are needed when, or configure automatic scaling.", "scaling", Draw);

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var command = new Command(s_view.Name, s_view.Help);
        var options = new SettingOptions(command, [s_mode, s_min, s_max]);
        command.SetAction(async (parsed, stop) =>
        {
            var changes = ChangesOf(new SettingValues(options.Given(parsed), _ => null, file: null));
            using var session = open(parsed);
            if (changes.Count == 0)
                return await session.ShowAsync(s_view, stop);
            var json = await ChangeAsync(session.Client, changes, stop);
            var policy = session.Client.Parse(json, AdminJson.Default.PolicyView);
            var rules = PolicyDocument.Parse(policy.Document.GetRawText()).Scaling;
            parsed.InvocationConfiguration.Output.WriteLine(
                session.AsJson ? json : Rules(Word(rules.Mode), rules.MinNodes, rules.MaxNodes));
            return ExitCode.Done;
        });
        return command;
    }

    private static Dictionary<string, JsonNode> ChangesOf(SettingValues values)
    {
        var changes = new Dictionary<string, JsonNode>();
        if (values.TryGet(s_mode, out var mode))
            changes["mode"] = Word(mode);
        if (values.TryGet(s_min, out var min))
            changes["minNodes"] = min;
        if (values.TryGet(s_max, out var max))
            changes["maxNodes"] = max;
        return changes;
    }

    /// <summary>A change without effect creates no new version, so that a deployment may repeat the command.</summary>
    private static async Task<string> ChangeAsync(
        AdminClient client, Dictionary<string, JsonNode> changes, CancellationToken stop)
    {
        var json = await client.GetAsync("policy", stop);
        var policy = client.Parse(json, AdminJson.Default.PolicyView);
        var document = PolicyDocument.ReadObject(policy.Document.GetRawText());
        var scaling = document["scaling"] ??= new JsonObject();
        if (changes.All(change => JsonNode.DeepEquals(scaling[change.Key], change.Value)))
            return json;
        foreach (var (name, value) in changes)
            scaling[name] = value;
        var changed = policy with { Document = JsonElement.Parse(document.ToJsonString()) };
        return await client.PutAsync("policy", changed, AdminJson.Default.PolicyView, stop);
    }

    private static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var scaling = client.Parse(json, AdminJson.Default.ScalingView);
        foreach (var sentence in scaling.Sentences.Prepend(Rules(scaling.Mode, scaling.MinNodes, scaling.MaxNodes)))
            screen.Say(sentence);
        if (scaling.Schedule.Count < 2)
            return;
        var table = Screen.Table("from (UTC)", "nodes>", "reason");
        foreach (var (fromMs, _, nodes, _, reason) in scaling.Schedule)
            table.Row([Screen.Text(Quantity.Time(fromMs)), Screen.Text($"{nodes}"), Screen.Text(reason)]);
        screen.Write(table);
    }

    private static string Rules(string mode, int min, int? max) =>
        $"The scaling mode is {mode}, for {(max > 0 ? $"{min} to {max}" : $"{min} or more")} nodes.";

    private static string Word(ScalingMode mode) => mode.ToString().ToLowerInvariant();

    private static Setting<int> Count(string name, int min, string help) =>
        SettingKinds.Whole(name, "nodes", min, (min, ScalingRules.NodesMax), help) with
        {
            Default = null,
            DefaultWords = "unchanged",
        };
}
