using ShardStore.Engine;
using ShardStore.Node.Shards.Requests;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Carries out what would hold up a loop: the connection's next commands wait for it, the others' do not.
/// </summary>
internal static class BackgroundCommand
{
    /// <param name="session">Whose command it is.</param>
    /// <param name="request">The command.</param>
    /// <param name="work">Gives null, or the error to answer.</param>
    /// <param name="finish">Acts on the session and answers, when there was no error.</param>
    public static void Run(
        ConnectionSession session, ClientRequest request, Func<Task<string?>> work, Action finish)
    {
        if (request.IsDetached)
        {
            request.Fail("ERR Command not allowed inside a transaction");
            return;
        }
        session.Hold();
        _ = RunAsync(session, request, work, finish);
    }

    private static async Task RunAsync(
        ConnectionSession session, ClientRequest request, Func<Task<string?>> work, Action finish)
    {
        string? error;
        try
        {
            error = await work().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            request.Failure = failure;
            error = CommandExecutor.ErrorFor(failure);
        }
        if (session.Account is { IsOn: false })
            request.Connection.ClosesConnection = session.IsClosing = true;
        if (error is null)
            finish();
        else
            request.Fail(error);
    }
}
