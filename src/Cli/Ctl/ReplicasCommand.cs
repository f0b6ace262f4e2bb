using System.CommandLine;
using ShardStore.Cli.Settings;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl replicas [COUNT]`: shows or changes how many replicas each shard has.</summary>
internal static class ReplicasCommand
{
    private static readonly Setting<int> Count = SettingKinds.Whole(
        "count", "replicas", 3, (1, SetReplicaCount.CountMax), "The new number of replicas of each shard.");

    private static readonly CtlView View = new("replicas", "", "replicas", Draw);

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var count = new Argument<string?>("count") { Description = Count.Help, Arity = ArgumentArity.ZeroOrOne };
        var command = new Command(
            "replicas", "Show or change the replica count; --watch waits until all shards have it.") { count };
        command.SetAction(async (parsed, stop) =>
        {
            var text = parsed.GetValue(count);
            var request = text is null ? null : new ReplicaCountRequest(Arguments.Get(Count, text));
            using var session = open(parsed);
            var client = session.Client;
            if (request is not null)
                await client.PutAsync(View.Path, request, AdminJson.Default.ReplicaCountRequest, stop);
            var view = !session.Watch ? View : View with
            {
                Judge = (_, json) => Parse(client, json).Problem is null ? ExitCode.Done : ExitCode.Failed,
            };
            return await session.ShowAsync(
                view, ct => client.GetAsync(View.Path, ct),
                json => Parse(client, json) is { ShardsBelow: 0, ShardsAbove: 0 } or { Problem: not null }, stop);
        });
        return command;
    }

    private static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var now = Parse(client, json);
        var limit = now.EffectiveCount < now.Count ? $", limited to {now.EffectiveCount} by the number of nodes" : "";
        screen.Say($"The replica count is {now.Count}{limit}. " + (now is { ShardsBelow: 0, ShardsAbove: 0 }
            ? $"All {now.ShardCount} shards have that many."
            : $"Of {now.ShardCount} shards, {now.ShardsBelow} have fewer and {now.ShardsAbove} have more."));
        if (now.Problem is { } problem)
            screen.Say($"The missing replicas cannot be added: {problem}");
    }

    private static ReplicaCountView Parse(AdminClient client, string json) =>
        client.Parse(json, AdminJson.Default.ReplicaCountView);
}
