using System.Globalization;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>Draws what policies change.</summary>
internal static class PolicyViews
{
    public static readonly CtlView Check = new("check", "", "", DrawCheck);

    public static readonly CtlView History = new(
        "history", "List the policy versions and what each one changed.", "policy/versions", DrawHistory);

    public static readonly CtlView Schema = new(
        "schema", "Print the policy's JSON Schema, for use in editors.", "policy/schema",
        (_, json, screen) => screen.Profile.Out.Writer.WriteLine(json));

    private static void DrawCheck(AdminClient client, string json, IAnsiConsole screen)
    {
        var check = client.Parse(json, AdminJson.Default.PolicyCheckView);
        if (check.Changes.Count == 0)
            screen.Say($"nothing: it is identical to version {check.Version}");
        Changes(screen, check.Changes);
        foreach (var warning in check.Warnings ?? [])
            screen.Say($"warning: {warning}");
        foreach (var path in check.WithoutEffect ?? [])
            screen.Say($"{path} has no effect: moves are determined by the weights, the threshold and the limits");
        foreach (var row in check.Gone)
            screen.Say($"no longer proposed: {Move(row)}");
        foreach (var row in check.New)
            screen.Say($"newly proposed: {Move(row)}; {row.Reason}");
        if (check.Changes.Count > 0 && check.Gone.Count + check.New.Count == 0)
            screen.Say("under the current load, the same moves are proposed");
    }

    private static void DrawHistory(AdminClient client, string json, IAnsiConsole screen)
    {
        var versions = client.Parse(json, AdminJson.Default.IReadOnlyListPolicyVersionView);
        if (versions.Count == 0)
            screen.Say("no policy has been set; the built-in default (version 0) is in effect");
        foreach (var version in versions)
        {
            var preset = version.Preset is { } name ? $", preset {name}" : "";
            screen.Say(string.Create(CultureInfo.InvariantCulture,
                $"version {version.Version}, set {Quantity.Time(version.SetUnixMs)}: {version.Mode}{preset}"));
            Changes(screen, version.Changes);
        }
    }

    private static void Changes(IAnsiConsole screen, IReadOnlyList<PolicyChangeView> changes)
    {
        if (changes.Count == 0)
            return;
        var table = Table("field", "was", "becomes");
        foreach (var change in changes)
            table.Row(Text(change.Path), Text(change.From), Text(change.To));
        screen.Write(table);
    }

    private static string Move(RecommendationView row) =>
        $"{Terms.Of(row.Kind)} of shard {row.Shard} from {row.From} to {row.To}, "
        + $"urgency {Quantity.Number(row.Urgency)}";
}
