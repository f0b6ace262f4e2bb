using System.CommandLine;
using ShardStore.Cli.Settings;
using ShardStore.Engine;
using ShardStore.Node;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Resp;
using Spectre.Console;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl changes create`, `list` and `delete`.</summary>
internal static class ChangesCommand
{
    /// <summary>A node waits for the shards before it answers.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(40);

    private static readonly ChangeDefinition s_standard = new("");

    private static readonly Setting<string> Name = SettingKinds.Name("name", "Name of the change stream.");

    private static readonly Setting<string> Match = new(
        "match", "pattern", "a pattern as for SCAN, such as order:*", "Capture only the keys that match.",
        text => text.Length is > 0 and <= ChangeStreamRequest.MatchLengthMax ? new Parsed<string>(text) : null)
    {
        Default = new Parsed<string>(s_standard.Match),
    };

    private static readonly Setting<int> Database = new(
        "database", "number", "the number of a database, or all",
        "Database of the keys and of the stream. With all, the stream is in database 0.",
        text => text.Trim().Equals("all", StringComparison.OrdinalIgnoreCase)
            ? new Parsed<int>(ChangeDefinition.AllDatabases)
            : ushort.TryParse(text, out var number) ? new Parsed<int>(number) : null)
    {
        Default = new Parsed<int>(0),
    };

    private static readonly Setting<bool> Values = SettingKinds.Flag("values",
        "Include the new value of a string, hash or JSON document of up to 64 KiB.");

    private static readonly Setting<int> Partitions = SettingKinds.Whole(
        "partitions", "streams", 1, (1, ChangeDefinition.PartitionsMax),
        "Divide the slots among this many streams, changes:NAME:0 and so on.");

    /// <summary>A number without a unit is rejected, because it could mean seconds or days.</summary>
    private static readonly Setting<long> Retention = new(
        "retention", "duration", "a duration from 10s to 3650d with the unit s, min, h, d or w, such as 24h or 7d",
        "Trim older entries, even if they have not been read.",
        text => Units.ParseDuration(text) is >= ChangeStreamRequest.RetentionSecondsMin
            and <= ChangeStreamRequest.RetentionSecondsMax and var seconds ? new Parsed<long>((long)seconds) : null)
    {
        Default = new Parsed<long>(s_standard.RetentionMs / 1000),
        DefaultWords = "24h",
    };

    private static readonly Setting<int> MaxSize = Size("max-size", s_standard.BytesMax, ChangeStreamRequest.BytesLimit,
        "Trim the oldest entries beyond this size, which the partitions share evenly.");

    private static readonly Setting<int> MaxBacklog = Size(
        "max-backlog", s_standard.BacklogBytesMax, ChangeStreamRequest.BacklogBytesLimit,
        "How much each shard keeps while the stream cannot be written. More is replaced by a resync entry.");

    private static readonly Setting<bool> Adopt = SettingKinds.Flag("adopt",
        "Continue the earlier change stream that the key holds, after a resync entry.");

    private static readonly CtlView List = new(
        "list", "Show the change streams and the lag of their consumer groups.", "changes", DrawList);

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var list = new Command(List.Name, List.Help);
        var command = new Command("changes", "Capture the changes of keys into streams.")
        {
            BuildCreate(open), list, BuildDelete(open),
        };
        foreach (var each in (Command[])[command, list])
        {
            each.SetAction(async (parsed, stop) =>
            {
                using var session = open(parsed);
                return await session.ShowAsync(List, stop);
            });
        }
        return command;
    }

    private static Setting<int> Size(string name, long standard, long max, string help) =>
        SettingKinds.Whole(name, "MiB", (int)(standard >> 20), (1, (int)(max >> 20)), help);

    private static Command BuildCreate(Func<ParseResult, CtlSession> open)
    {
        var name = new Argument<string>(Name.Name) { Description = Name.Help };
        var command = new Command(
            "create", "Append every later change of the matching keys to the stream changes:NAME.")
        {
            name,
        };
        var options = new SettingOptions(
            command, [Match, Database, Values, Partitions, Retention, MaxSize, MaxBacklog, Adopt]);
        command.SetAction((parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), _ => null, file: null);
            var isAll = values.Get(Database) == ChangeDefinition.AllDatabases;
            if (values.Get(MaxSize) < values.Get(Partitions))
                throw new UsageException(values.Refusal(MaxSize, "must be at least 1 MiB for each partition"));
            var request = new ChangeStreamRequest
            {
                Match = values.Get(Match),
                Database = isAll ? null : values.Get(Database),
                AllDatabases = isAll,
                HasValues = values.Get(Values),
                Partitions = values.Get(Partitions),
                RetentionSeconds = values.Get(Retention),
                BytesMax = (long)values.Get(MaxSize) << 20,
                BacklogBytesMax = (long)values.Get(MaxBacklog) << 20,
                Adopt = values.Get(Adopt) ? true : null,
            };
            var path = PathOf(parsed.GetValue(name));
            return ChangeAsync(
                open(parsed), client => client.PutAsync(path, request, AdminJson.Default.ChangeStreamRequest, stop),
                stream => $"The changes of '{stream.Match}' are appended to {KeysOf(stream)}.", stop);
        });
        return command;
    }

    private static Command BuildDelete(Func<ParseResult, CtlSession> open)
    {
        var name = new Argument<string>(Name.Name) { Description = Name.Help };
        var command = new Command("delete", "Stop capturing. The stream remains until you delete its key.") { name };
        command.SetAction((parsed, stop) =>
        {
            var path = PathOf(parsed.GetValue(name));
            return ChangeAsync(
                open(parsed), client => client.DeleteAsync(path, stop),
                stream => $"The capture has stopped. Remove {KeysOf(stream)} with DEL once it has been read.", stop);
        });
        return command;
    }

    private static string PathOf(string? name) => $"changes/{Uri.EscapeDataString(Arguments.Get(Name, name))}";

    private static string KeysOf(ChangeStreamView stream) =>
        stream.Partitions is [var first, .., var last] ? $"{first.Key} to {last.Key}" : stream.Partitions[0].Key;

    private static async Task<int> ChangeAsync(
        CtlSession opened, Func<AdminClient, Task<string>> send, Func<ChangeStreamView, string> describe,
        CancellationToken stop)
    {
        using var session = opened;
        using var patient = new AdminClient(session.Client.Root, Timeout);
        var changed = await send(patient);
        var view = List with
        {
            Draw = (client, json, screen) =>
                screen.Say(describe(client.Parse(json, AdminJson.Default.ChangeStreamView))),
        };
        return await session.ShowAsync(view, _ => Task.FromResult(changed), _ => true, stop);
    }

    private static void DrawList(AdminClient client, string json, IAnsiConsole screen)
    {
        var streams = client.Parse(json, AdminJson.Default.IReadOnlyListChangeStreamView);
        if (streams.Count == 0)
        {
            screen.Say("There are no change streams. Add one with `ctl changes create NAME`.");
            return;
        }
        var table = Table(
            "stream", "match", "database", "values", "partitions>", "entries>", "size>", "limit>", "retention>",
            "backlog>", "delay>");
        var groups = Table("stream", "group", "lag>", "oldest>", "of limit>", "missed>");
        foreach (var stream in streams)
        {
            var isKnown = stream.Partitions.All(partition => partition.Length is not null);
            table.Row(
                Text(stream.Name), Text(stream.Match), Text(stream.Database is { } number ? $"{number}" : "all"),
                Text(stream.HasValues ? "yes" : "no"), Text($"{stream.Partitions.Count}"),
                Text(isKnown ? $"{stream.Partitions.Sum(partition => partition.Length)}" : null),
                Text(isKnown ? Quantity.Bytes(stream.Partitions.Sum(partition => partition.Bytes ?? 0)) : null),
                Text(Quantity.Bytes(stream.BytesMax)), Text(Quantity.Seconds(stream.RetentionSeconds)),
                Text(Quantity.Bytes(stream.BacklogBytes)), Text(Quantity.Seconds(stream.DelaySeconds)));
            foreach (var group in stream.Groups)
            {
                groups.Row(
                    Text(stream.Name), Text(group.Name), Text($"{group.Lag}"), Text(Quantity.Seconds(group.LagSeconds)),
                    Text(Quantity.Share(group.LimitShare)), Text($"{group.Missed}", group.Missed > 0 ? "red" : ""));
            }
        }
        screen.Write(table);
        if (streams.Any(stream => stream.Groups.Count > 0))
            screen.Write(groups);
        foreach (var stream in streams.Where(
            stream => stream.Problem is not null || stream.ConnectedSlots < HashSlot.Count))
        {
            screen.Say($"Problem of {stream.Name}: "
                + (stream.Problem ?? $"only {stream.ConnectedSlots} of {HashSlot.Count} slots are known to reach it"));
        }
    }
}
