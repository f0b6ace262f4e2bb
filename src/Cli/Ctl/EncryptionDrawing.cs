using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>`ctl encryption`.</summary>
internal static class EncryptionDrawing
{
    public static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var view = client.Parse(json, AdminJson.Default.EncryptionView);
        var all = view.Nodes.Count + view.MissingNodes.Count;
        var encrypted = view.Nodes.Count(node => node.KeyId is not null);
        screen.Say($"{encrypted} of {all} nodes report encryption at rest. The nodes that answered hold "
            + $"{Quantity.Bytes(view.Nodes.Sum(node => node.PlaintextBytes))} of plaintext.");
        var table = Table("node", "master key", "plaintext");
        foreach (var node in view.Nodes)
        {
            table.Row(Text(node.Name), Text(node.KeyId ?? "none"),
                Text(Quantity.Bytes(node.PlaintextBytes), node.PlaintextBytes > 0 ? "yellow" : ""));
        }
        foreach (var name in view.MissingNodes)
            table.Row(Text(name), Text("unknown (no answer)", "red"), Text("unknown", "red"));
        screen.Write(table);
        foreach (var node in view.Nodes.Where(node => node.Problem is not null))
            screen.Say($"{node.Name} failed to reload its master key: {node.Problem}");
    }
}
