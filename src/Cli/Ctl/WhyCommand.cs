using System.CommandLine;
using ShardStore.Cli.Settings;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl why SHARD|MIGRATION`: why it moves, moved or stays, in sentences.</summary>
internal static class WhyCommand
{
    /// <summary>Digits alone are a shard, as everywhere; a migration has an m before its number.</summary>
    private static readonly Setting<CtlView> Target = new(
        "shard|migration", "number", "a shard number (1 to 65535) or a migration id such as m17",
        "", ViewOf);

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var target = new Argument<string>("shard|migration")
        {
            Description = "A shard number, as shown by `ctl shards`, or a migration id such as m17.",
        };
        var command = new Command("why",
            "Explain why a shard is or is not being moved, or why a migration was started and whether it helped.")
        {
            target,
        };
        command.SetAction(async (parsed, stop) =>
        {
            using var session = open(parsed);
            return await session.ShowAsync(Arguments.Get(Target, parsed.GetValue(target)), stop);
        });
        return command;
    }

    private static Parsed<CtlView>? ViewOf(string text)
    {
        var isMigration = text.StartsWith('m') && text.Length is > 1 and < 20 && text[1..].All(char.IsAsciiDigit);
        return isMigration || Arguments.Shard.Parse(text) is not null
            ? new Parsed<CtlView>(new CtlView("why", "", $"why/{text}", (client, json, screen) =>
            {
                foreach (var sentence in client.Parse(json, AdminJson.Default.WhyView).Sentences)
                    screen.Say(sentence);
            }))
            : null;
    }
}
