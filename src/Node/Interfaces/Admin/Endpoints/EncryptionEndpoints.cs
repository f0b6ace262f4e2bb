using Microsoft.AspNetCore.Http;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Shows the master key and the remaining plaintext of all nodes.</summary>
internal sealed class EncryptionEndpoints(AdminContext context)
{
    public async Task GetAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var (others, missing) = await OtherNodes.AskAsync(context, http, reading, AdminJson.Default.EncryptionView);
        var nodes = others.SelectMany(view => view.Nodes).Append(context.Source.MeasureEncryption())
            .OrderBy(node => node.Name, StringComparer.Ordinal);
        await AdminContext.WriteAsync(
            http, new EncryptionView { Nodes = [.. nodes], MissingNodes = missing }, AdminJson.Default.EncryptionView);
    }
}
