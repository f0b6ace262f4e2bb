using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using Spectre.Console;
using static ShardStore.Cli.Ctl.Screen;

namespace ShardStore.Cli.Ctl;

/// <summary>The table of `ctl tenants`.</summary>
internal static class TenantDrawing
{
    public static void Draw(AdminClient client, string json, IAnsiConsole screen)
    {
        var tenants = client.Parse(json, AdminJson.Default.IReadOnlyListTenantView);
        if (tenants.Count == 0)
        {
            screen.Say("The policy defines no tenants. Add them with `ctl policy set FILE`.");
            return;
        }
        var table = Table(
            "tenant", "served>", "demand>", "max>", "peak>", "p99>", "delay>", "stored>", "quota>", "full at (UTC)",
            "weight>", "reserved>", "rejected>");
        foreach (var tenant in tenants)
        {
            var (use, isFull) = (tenant.Use, tenant.Use?.StoredBytes >= tenant.BytesMax);
            table.Row(
                Text(tenant.Name), Rate(use?.ServedUnits), Rate(use?.DemandUnits), Rate(tenant.UnitsMax),
                Rate(tenant.PeakUnits) with { Style = tenant.UnitsMaxUnixMs is null ? "" : "yellow" },
                Show(use?.RequestMsP99, Quantity.Ms), Show(use?.DelaySeconds, Quantity.Seconds),
                Show(use?.StoredBytes, Quantity.Bytes) with { Style = isFull ? "red" : "" },
                Show(tenant.BytesMax, Quantity.Bytes), Text(Quantity.Time(tenant.BytesMaxUnixMs)),
                Show(tenant.Weight, Quantity.Number), Rate(tenant.ReservedUnits), Rate(use?.RefusedUnits));
        }
        screen.Write(table);
    }

    private static Cell Rate(double? perSecond) => Show(perSecond, Quantity.Rate);

    private static Cell Show(double? value, Func<double, string> format) =>
        Text(value is { } known ? format(known) : null);
}
