using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Archive;

/// <summary>Runs one kind of <see cref="UploadOrder"/> on this node, one at a time. A new order cancels the previous
/// one, whose controller no longer waits for it. Thread-safe.</summary>
internal sealed class ArchiveUploader(ReplicaHosts hosts) : IAsyncDisposable
{
    /// <summary>Shorter than the timeout of a request between nodes.</summary>
    private static readonly TimeSpan s_answerWait = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private (Guid Id, Task<UploadResult> Task, CancellationTokenSource Stop)? _current;
    private (BackupSettings Settings, Repository Repository)? _open;
    private bool _isDisposed;

    /// <summary>Starts the order unless it is the current one, and waits a short time for its result.</summary>
    public async Task<UploadResult> PollAsync(UploadOrder order)
    {
        var upload = Start(order);
        await ((Task)upload.WaitAsync(s_answerWait)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return upload.IsCompleted ? await upload : new UploadResult { IsRunning = true };
    }

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
            _isDisposed = true;
        await CancelAsync(_current);
        _open?.Repository.Dispose();
    }

    private static async Task CancelAsync((Guid, Task<UploadResult>, CancellationTokenSource)? upload)
    {
        if (upload is not var (_, task, stop))
            return;
        await stop.CancelAsync();
        await ((Task)task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.Dispose();
    }

    private Task<UploadResult> Start(UploadOrder order)
    {
        lock (_gate)
        {
            if (_isDisposed)
                throw new IOException("the node is stopping");
            if (_current?.Id == order.Id)
                return _current.Value.Task;
            var (previous, stop) = (_current, new CancellationTokenSource());
            var task = Task.Run(async () =>
            {
                await CancelAsync(previous);
                return await RunAsync(order, stop.Token);
            });
            _current = (order.Id, task, stop);
            return task;
        }
    }

    private async Task<UploadResult> RunAsync(UploadOrder order, CancellationToken stop)
    {
        if (_open?.Settings != order.Settings)
            Close();
        _open ??= (order.Settings, Repository.Open(order.Settings.Location, order.Settings.KeyFile));
        var result = await new ArchiveUpload(hosts, _open.Value.Repository, order, stop).RunAsync();
        // The operator may correct the key file.
        if (result.Problem is not null)
            Close();
        return result;
    }

    private void Close()
    {
        _open?.Repository.Dispose();
        _open = null;
    }
}
