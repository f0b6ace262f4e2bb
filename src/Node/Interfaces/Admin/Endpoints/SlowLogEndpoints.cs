using Microsoft.AspNetCore.Http;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Admin.Access;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>The slow logs of all nodes as one list. Their entries contain keys and values, so every node checks that
/// the user may run SLOWLOG GET.</summary>
internal sealed class SlowLogEndpoints(AdminContext context)
{
    private const int LimitDefault = 20;
    private const int LimitMax = 1000;

    public async Task GetAsync(HttpContext http)
    {
        Query.Only(http, "limit");
        var limit = (int)Query.Number(http, "limit", LimitDefault, (1, LimitMax));
        var caller = Caller.Of(http)!;
        if (!MayRead(caller))
            throw AdminProblem.NoPermission(http.Request.Path, caller.ShownName, "slowlog|get");
        var reading = await context.ReadAsync(http.RequestAborted);
        var (others, missing) = await OtherNodes.AskAsync(context, http, reading, AdminJson.Default.SlowLogView);
        var entries = context.Source.SlowCommands().Take(limit)
            .Select(entry => ViewOf(entry, reading.NameOf(reading.SelfNode)))
            .Concat(others.SelectMany(view => view.Entries))
            .OrderByDescending(entry => entry.UnixMs).ThenByDescending(entry => entry.DurationMs).Take(limit);
        await AdminContext.WriteAsync(
            http, new SlowLogView { Entries = [.. entries], MissingNodes = missing }, AdminJson.Default.SlowLogView);
    }

    private bool MayRead(Caller caller)
    {
        var accounts = context.Source.Users.Accounts;
        if ((caller.IsProven ? accounts.Find(caller.Name) : accounts.Open) is not { IsOn: true, Rights: var rights })
            return false;
        var call = new RespArguments();
        call.Add("slowlog"u8);
        call.Add("get"u8);
        var get = CommandTable.FindSubcommand(AllCommands.Table.Find(call[0])!, call[1])!;
        return rights.Check(get, call.List).IsNone;
    }

    private static SlowCommandView ViewOf(SlowLog.Entry entry, string node) => new()
    {
        Node = node,
        Id = entry.Id,
        UnixMs = entry.AtSeconds * 1000,
        DurationMs = entry.Micros / 1000.0,
        // The slow log has shortened each argument to less than a key name may hold.
        Arguments = [.. entry.Arguments.Select(argument => KeyName.Of(argument).ToText())],
        Client = entry.Client,
        ClientName = entry.ClientName,
    };
}
