using System.CommandLine;
using System.Security.Cryptography;
using ShardStore.Balancer.Forecasting;
using ShardStore.Cli.Settings;
using ShardStore.Node;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl model` and what can be done with it: `load FILE`, `promote`, `rollback`, `drop`.</summary>
internal static class ModelCommand
{
    private static readonly CtlView View = new(
        "model", "Show the active forecast model and how the shadow model compares with it.", "model", ModelViews.Draw);

    private static readonly Setting<string> Note = SettingKinds.Name("note", "A label for the model.")
        with
    { DefaultWords = "none" };

    private static readonly Setting<bool> ByHand = SettingKinds.Flag(
        "manual", "Never promote, drop or roll back this model automatically.");

    public static Command Build(Func<ParseResult, CtlSession> open)
    {
        var command = new Command(View.Name, View.Help)
        {
            Load(open),
            Step(open, "promote", "Make the shadow model active now. The previous model becomes the shadow model.",
                (client, stop) => client.PostAsync("model/promote", stop)),
            Step(open, "rollback", "Roll back to the previous model.",
                (client, stop) => client.PostAsync("model/rollback", stop)),
            Step(open, "drop", "Drop the shadow model.",
                (client, stop) => client.DeleteAsync("model/beside", stop)),
        };
        command.SetAction(async (parsed, stop) =>
        {
            using var session = open(parsed);
            return await session.ShowAsync(View, stop);
        });
        return command;
    }

    private static Command Load(Func<ParseResult, CtlSession> open)
    {
        var file = new Argument<string>("file")
        {
            Description = "ONNX file written by training/train.sh. Its checksum must be in FILE.sha256.",
        };
        var command = new Command("load",
            "Load a forecast model as the shadow model. It is promoted if it proves better, dropped if it proves "
            + "worse, and rolled back if it gets worse after its promotion.")
        {
            file,
        };
        var options = new SettingOptions(command, [Note, ByHand]);
        command.SetAction(async (parsed, stop) =>
        {
            var values = new SettingValues(options.Given(parsed), _ => null, file: null);
            var onnx = Read(parsed.GetValue(file) ?? "");
            var upload = new ModelUpload
            {
                Onnx = onnx,
                Sha256 = Convert.ToHexStringLower(SHA256.HashData(onnx)),
                Note = values.TryGet(Note, out var note) ? note : "",
                ByHand = values.Get(ByHand),
            };
            using var session = open(parsed);
            var stored = await session.Client.PutAsync("model", upload, AdminJson.Default.ModelUpload, stop);
            return await session.ShowAsync(View, _ => Task.FromResult(stored), _ => true, stop);
        });
        return command;
    }

    private static byte[] Read(string path)
    {
        try
        {
            return ForecastModelFile.Read(path);
        }
        catch (ForecastModelException e)
        {
            throw new UsageException(e.Message);
        }
    }

    private static Command Step(
        Func<ParseResult, CtlSession> open, string name, string help,
        Func<AdminClient, CancellationToken, Task<string>> send)
    {
        var command = new Command(name, help);
        command.SetAction(async (parsed, stop) =>
        {
            using var session = open(parsed);
            var changed = await send(session.Client, stop);
            return await session.ShowAsync(View, _ => Task.FromResult(changed), _ => true, stop);
        });
        return command;
    }
}
