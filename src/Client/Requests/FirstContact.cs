using ShardStore.Client.Routing;

namespace ShardStore.Client.Requests;

/// <summary>Reads the cluster's map for the first time and asks whether it applies retried writes once. Calls that come
/// before that is done wait for it, each within its own deadline; one of them at a time tries.</summary>
internal sealed class FirstContact(
    ClientOptions options, ClusterTopology topology, CallRunner runner, RetryPolicy retries) : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1, 1);
    private volatile bool _isMade;
    private string? _lastProblem;

    /// <summary>True if the servers accept the exactly-once wrapper, which Redis lacks.</summary>
    internal bool AppliesOnce { get; private set; }

    /// <summary>Tries once.</summary>
    /// <exception cref="ClientException">No endpoint answered, or one refused the log-in.</exception>
    internal async Task TryAsync(CancellationToken cancellationToken)
    {
        await topology.StartAsync(cancellationToken).ConfigureAwait(false);
        AppliesOnce = await KnowsOnceAsync(cancellationToken).ConfigureAwait(false);
        _isMade = true;
    }

    /// <summary>Tries until it is made, or until the token fires. A refusal ends it: it would only be
    /// repeated.</summary>
    internal ValueTask MakeAsync(Call call, CancellationToken cancellationToken) =>
        _isMade ? ValueTask.CompletedTask : new ValueTask(MakeSlowAsync(call, cancellationToken));

    public void Dispose() => _turn.Dispose();

    private async Task MakeSlowAsync(Call call, CancellationToken cancellationToken)
    {
        try
        {
            await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                for (var waits = 0; !_isMade; waits++)
                    await TryOrPauseAsync(call, waits, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                _turn.Release();
            }
        }
        catch (OperationCanceledException)
        {
            // A call whose turn came too late for a try of its own tells what others have met.
            call.LastProblem ??= _lastProblem;
            throw;
        }
    }

    private async Task TryOrPauseAsync(Call call, int waits, CancellationToken cancellationToken)
    {
        try
        {
            await TryAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (ClientException error) when (!IsRefusal(error) && !IsRefusal(error.InnerException))
        {
            call.LastProblem = _lastProblem = error.Message;
            await Task.Delay(retries.PauseBefore(waits), cancellationToken).ConfigureAwait(false);
        }
    }

    private static bool IsRefusal(Exception? error) => error is ClientException { Kind: ClientErrorKind.Refused };

    /// <summary>Servers that know the wrapper describe it; others answer with null or an error.</summary>
    private async Task<bool> KnowsOnceAsync(CancellationToken cancellationToken)
    {
        var asking = new Call(ClientCommand.OnNode(CommandNames.Command, CommandNames.Info, CommandNames.Once));
        using var limit = new DeadlineSource(options.Deadline, cancellationToken);
        try
        {
            var reply = await runner.RunAsync(asking, limit.Token).ConfigureAwait(false);
            return !reply.IsError && reply.Items.Length == 1 && reply.Items.Span[0].Items.Length > 0;
        }
        catch (OperationCanceledException error) when (!cancellationToken.IsCancellationRequested)
        {
            throw asking.TimeOut(options.Deadline, lanesInUse: 0, error);
        }
    }
}
