using System.CommandLine;
using ShardStore.Cli.Settings;
using ShardStore.Node.Interfaces.Admin;
using static ShardStore.Cli.Settings.SettingKinds;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl`: looks at a cluster and changes it, as a plain client of the admin API.</summary>
internal static class CtlVerb
{
    public static readonly Setting<Uri> Admin = new(
        "admin", "URL", "a URL such as http://127.0.0.1:8001", "URL of the admin API of any node.", ParseUrl)
    {
        Default = ParseUrl("http://127.0.0.1:8001"),
    };

    private static readonly Setting<bool> Json = Flag("json", "Print the API's JSON response.");
    private static readonly Setting<bool> Watch = Flag("watch", "Refresh every second until interrupted.");

    public static Command Build(Func<string, string?> environment)
    {
        var verb = new Command("ctl", "Inspect and manage a cluster.");
        var options = new SettingOptions(verb, [Admin, Json, Watch], recursive: true);
        CtlSession Open(ParseResult parsed)
        {
            var values = new SettingValues(options.Given(parsed), environment, file: null);
            return new CtlSession(
                new AdminClient(values.Get(Admin)), values.Get(Json), values.Get(Watch),
                parsed.InvocationConfiguration.Output);
        }
        foreach (var view in CtlViews.All)
            verb.Add(ViewCommand(view, Open));
        verb.Add(HealthCommand.Build(Open));
        verb.Add(ForecastCommand.Build(Open));
        verb.Add(KeyCommands.BuildHot(Open));
        verb.Add(KeyCommands.BuildBig(Open));
        verb.Add(MigrateCommand.Build(Open));
        verb.Add(ReshardCommands.BuildSplit(Open));
        verb.Add(ReshardCommands.BuildMerge(Open));
        verb.Add(ReshardCommands.BuildList(Open));
        verb.Add(ApproveCommand.Build(Open));
        verb.Add(VetoCommand.Build(Open));
        verb.Add(WhyCommand.Build(Open));
        verb.Add(DrainCommand.Build(Open));
        verb.Add(RemoveCommand.Build(Open));
        verb.Add(BootstrapCommand.Build(Open));
        verb.Add(KeepClusterCommand.Build(Open));
        verb.Add(CanStopCommand.Build(Open));
        verb.Add(MaintenanceCommand.Build(Open));
        verb.Add(ReplicasCommand.Build(Open));
        verb.Add(UpgradeCommand.Build(Open));
        verb.Add(PolicyCommand.Build(Open));
        verb.Add(PlanCommand.Build(Open));
        verb.Add(ScaleCommand.Build(Open));
        verb.Add(ModelCommand.Build(Open));
        verb.Add(SeriesCommand.Build(Open));
        verb.Add(ChangesCommand.Build(Open));
        verb.Add(PurgeCommand.Build(Open));
        verb.Add(BackupCommand.Build(Open));
        verb.Add(RestoreCommand.Build(Open, environment));
        verb.Add(RecoverCommand.Build(Open));
        verb.Add(StandbyCommand.Build(Open));
        return verb;
    }

    private static Command ViewCommand(CtlView view, Func<ParseResult, CtlSession> open)
    {
        var command = new Command(view.Name, view.Help);
        command.SetAction(async (parsed, stop) =>
        {
            using var session = open(parsed);
            return await session.ShowAsync(view, stop);
        });
        return command;
    }

    /// <summary>Also accepts host:port, which is how a node's admin-listen setting is written. A user and password
    /// in the URL are never sent, and are removed because messages repeat the URL.</summary>
    private static Parsed<Uri>? ParseUrl(string text)
    {
        text = IsHostAndPort(text) ? "http://" + text : text;
        if (text.Split("://", 2) is [var scheme, var rest])
            text = $"{scheme}://{rest[(rest.LastIndexOf('@') + 1)..]}";
        return Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            ? new Parsed<Uri>(url)
            : null;
    }

    private static bool IsHostAndPort(string text) =>
        !text.Contains('/') && text.Split(':') is [_, .., var port] && ushort.TryParse(port, out _);
}
