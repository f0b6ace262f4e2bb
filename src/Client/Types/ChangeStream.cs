using System.Runtime.CompilerServices;
using ShardStore.Client.Requests;

namespace ShardStore.Client;

/// <summary>A stream that <c>ctl changes create</c> has defined, or one of its partitions.</summary>
public sealed class ChangeStream
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_idle = TimeSpan.FromSeconds(5);

    private readonly KeyCalls _calls;

    internal ChangeStream(KeyCalls calls) => _calls = calls;

    /// <summary>Returns the changes in order, and waits for new ones until it is cancelled, also through outages. A
    /// change counts as processed when the next one is requested. That position is stored in a consumer group, so a
    /// later call with the same name continues there, and after a crash repeats at most one batch. The first call
    /// begins with a <see cref="ChangeKind.Resync"/>, and so does whatever follows a gap.</summary>
    /// <param name="group">Names the consumer. Only one caller at a time may use it.</param>
    /// <param name="cancellationToken">Ends the enumeration.</param>
    /// <exception cref="ClientException">The stream does not exist, or the server has rejected a command.</exception>
    public async IAsyncEnumerable<KeyChange> ReadAsync(
        KvBytes group, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var cursor = CursorOf(group);
        KeyChange? processed = null;
        try
        {
            while (true)
            {
                foreach (var change in await RepeatAsync(NextAsync, cancellationToken).ConfigureAwait(false))
                {
                    yield return change;
                    processed = change;
                    cancellationToken.ThrowIfCancellationRequested();
                }
            }
        }
        finally
        {
            if (processed is not null)
                await cursor.TrySaveAsync(processed).ConfigureAwait(false);
        }

        async ValueTask<List<KeyChange>> NextAsync()
        {
            if (processed is not null && await cursor.TrySaveAsync(processed).ConfigureAwait(false))
                processed = null;
            return await cursor.ReadAsync(s_idle, cancellationToken).ConfigureAwait(false);
        }
    }

    internal ChangeCursor CursorOf(KvBytes group) => new(_calls, group);

    private static async ValueTask<T> RepeatAsync<T>(Func<ValueTask<T>> call, CancellationToken stop)
    {
        while (true)
        {
            try
            {
                return await call().ConfigureAwait(false);
            }
            catch (ClientException failure) when (failure.Kind is not
                (ClientErrorKind.Refused or ClientErrorKind.Protocol or ClientErrorKind.Disposed))
            {
                await Task.Delay(s_pause, stop).ConfigureAwait(false);
            }
        }
    }
}
