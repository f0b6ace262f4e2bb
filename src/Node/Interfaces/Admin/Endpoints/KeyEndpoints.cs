using Microsoft.AspNetCore.Http;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>The hottest and the biggest keys. The node that is asked merges its own with those of all other nodes,
/// which it asks on behalf of the same user.</summary>
internal sealed class KeyEndpoints(AdminContext context)
{
    private const int LimitDefault = 20;

    /// <summary>Shorter than the time for which the asking node waits.</summary>
    private static readonly TimeSpan s_scanPatience = TimeSpan.FromMilliseconds(500);

    public async Task HotAsync(HttpContext http)
    {
        var limit = LimitOf(http);
        var reading = await context.ReadAsync(http.RequestAborted);
        var (others, missing) = await OtherNodes.AskAsync(context, http, reading, AdminJson.Default.HotKeysView);
        var own = context.Source.HotKeys(limit).Select(key => new HotKeyView
        {
            Key = KeyNames.ViewOf(key.Name, context, http, reading),
            Node = reading.NameOf(reading.SelfNode),
            ReadsPerSecond = key.ReadsPerSecond,
            WritesPerSecond = key.WritesPerSecond,
            Share = key.Share,
        });
        var keys = own.Concat(others.SelectMany(view => view.Keys))
            .OrderByDescending(key => key.ReadsPerSecond + key.WritesPerSecond).Take(limit);
        await AdminContext.WriteAsync(
            http,
            new HotKeysView { WindowSeconds = HotKeySampler.WindowSeconds, Keys = [.. keys], MissingNodes = missing },
            AdminJson.Default.HotKeysView);
    }

    public async Task BigAsync(HttpContext http)
    {
        var limit = LimitOf(http);
        var reading = await context.ReadAsync(http.RequestAborted);
        var self = reading.NameOf(reading.SelfNode);
        var scan = context.Source.InventoryAsync();
        var asking = OtherNodes.AskAsync(context, http, reading, AdminJson.Default.BigKeysView);
        var isScanned = await Task.WhenAny(scan, Task.Delay(s_scanPatience, http.RequestAborted)) == scan;
        var (others, missing) = await asking;
        var own = (isScanned ? (await scan).Biggest : []).Take(limit).Select(key => new BigKeyView
        {
            Key = KeyNames.ViewOf(key.Name, context, http, reading),
            Node = self,
            Bytes = key.Bytes,
        });
        var keys = own.Concat(others.SelectMany(view => view.Keys)).OrderByDescending(key => key.Bytes).Take(limit);
        var merged = new BigKeysView
        {
            Keys = [.. keys],
            ScanningNodes = [.. others.SelectMany(view => view.ScanningNodes).Concat(isScanned ? [] : [self]).Order()],
            MissingNodes = missing,
        };
        await AdminContext.WriteAsync(http, merged, AdminJson.Default.BigKeysView);
    }

    private static int LimitOf(HttpContext http)
    {
        Query.Only(http, "limit");
        return (int)Query.Number(http, "limit", LimitDefault, (1, KeyInventory.BigKeysMax));
    }
}
