using System.Buffers.Text;
using Microsoft.AspNetCore.Http;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Exports the function libraries for a backup, and imports them again.</summary>
internal sealed class FunctionEndpoints(IAdminSource source)
{
    public Task GetAsync(HttpContext http)
    {
        if (!source.Users.IsCurrent)
            throw AdminProblem.Later("this node has just started and has not yet received the cluster metadata");
        var libraries = source.Scripts.State.Libraries.Values.Select(library => Convert.ToBase64String(library.Source));
        return AdminContext.WriteAsync(http, new FunctionsView([.. libraries]), AdminJson.Default.FunctionsView);
    }

    /// <summary>Creates or replaces the given libraries in one change, and keeps all others.</summary>
    public async Task RestoreAsync(HttpContext http)
    {
        UserEndpoints.RequireCommand(http, source.Users, "function|load", "restore functions");
        var body = await AdminContext.BodyAsync(http, AdminJson.Default.FunctionsView);
        if (body.Libraries?.All(library => library is not null && Base64.IsValid(library)) != true)
            throw AdminProblem.BadBody("libraries: must be an array with the source code of each library in Base64");
        var sources = body.Libraries.Select(Convert.FromBase64String);
        if (await source.Scripts.LoadAsync(() => sources, LibraryPolicy.Replace) is { } error)
            throw AdminProblem.Refused(error["ERR ".Length..]);
        await AdminContext.WriteAsync(http, body, AdminJson.Default.FunctionsView);
    }
}
