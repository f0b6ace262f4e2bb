using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Ctl;

/// <summary>Starts and follows a change of the cluster's role, also across an election of the controller.</summary>
internal static class StandbyPolling
{
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(60);

    /// <summary>How long a command waits for a step that normally takes seconds.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan s_retryPatience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(100);

    public static Task<string> GetAsync(AdminClient client, CancellationToken stop) => client.GetAsync("standby", stop);

    public static async Task<StandbyView> SendAsync(
        AdminClient client, Func<AdminClient, CancellationToken, Task<string>> send, CancellationToken stop) =>
        client.Parse(
            await PostponedRequests.RepeatAsync(token => send(client, token), s_retryPatience, stop),
            AdminJson.Default.StandbyView);

    /// <summary>Asks again after a short pause.</summary>
    public static async Task<StandbyView> NextAsync(AdminClient client, CancellationToken stop)
    {
        await Task.Delay(s_poll, stop);
        return await SendAsync(client, GetAsync, stop);
    }
}
