using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>CLIENT KILL, in its old form (address) and with filters.</summary>
internal static class ClientKill
{
    public static void Run(ConnectionSession session, ClientRequest request)
    {
        var arguments = request.Arguments.List;
        var isOldForm = arguments.Count == 3;
        var filter = new ClientFilter(session) { SkipsCaller = !isOldForm };
        if (isOldForm)
            filter.AddAddress(RespErrorText.Show(arguments[2]));
        var error = isOldForm ? null : filter.Parse(arguments);
        if (error != null)
        {
            request.Fail(error);
            return;
        }
        var killed = 0;
        var killsMe = false;
        foreach (var connection in filter.Select())
        {
            killed++;
            if (connection.Session == session)
                killsMe = true;
            else
                connection.Abort();
        }
        session.IsClosing |= killsMe;
        request.Connection.ClosesConnection = killsMe;
        if (!isOldForm)
            request.Reply.WriteInteger(killed);
        else if (killed == 0)
            request.Reply.WriteError("ERR No such client");
        else
            request.Reply.WriteOk();
        request.Complete();
    }
}
