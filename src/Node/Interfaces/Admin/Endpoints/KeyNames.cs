using Microsoft.AspNetCore.Http;
using ShardStore.Node.Interfaces.Admin.Access;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Shows the name of a key only to a caller who may read that key.</summary>
internal static class KeyNames
{
    public static KeyView ViewOf(KeyName name, AdminContext context, HttpContext http, ClusterReading reading) => new()
    {
        Name = MayRead(context.Source.Users.Accounts, Caller.Of(http)!, name) ? name.ToText() : null,
        IsTruncated = name.IsTruncated,
        Slot = name.Slot,
        Shard = reading.View.Map.ShardOfSlot(name.Slot)?.Id ?? 0,
    };

    /// <summary>A pattern cannot be checked against a truncated name. A backup contains every key anyway.</summary>
    private static bool MayRead(Accounts accounts, Caller caller, KeyName name)
    {
        if ((caller.IsProven ? accounts.Find(caller.Name) : accounts.Open) is not { IsOn: true, Rights: var rights })
            return false;
        var get = new RespArguments();
        get.Add("get"u8);
        get.Add(name.Bytes.Span);
        return rights.AdminRoles.HasFlag(AdminRoles.Backup)
            || (!name.IsTruncated && rights.Check(AllCommands.Table.Find(get[0])!, get.List).IsNone);
    }
}
