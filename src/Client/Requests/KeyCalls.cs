using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using ShardStore.Resp;

namespace ShardStore.Client.Requests;

/// <summary>Sends the commands of a typed key to its shard. The first word of a command is its name.</summary>
internal readonly struct KeyCalls(ICallGate gate, KvBytes key, TimeSpan? deadline)
{
    /// <summary>A connection that is silent for much longer is considered dead.</summary>
    private static readonly TimeSpan s_blockMax = TimeSpan.FromSeconds(1);

    internal KvBytes Key => key;

    internal static KvBytes Text(long number) => CommandBuilder.Digits(number);

    internal static KvBytes Text(double number) => double.IsInfinity(number)
        ? number < 0 ? "-inf" : "inf" : number.ToString(CultureInfo.InvariantCulture);

    internal ValueTask<T> ReadAsync<T>(KvBytes[] words, Func<RespReply, T> read, CancellationToken stop) =>
        gate.ReadAsync(Command(CommandKind.Read, words), read, deadline, stop);

    internal ValueTask<KvResult<T>> WriteAsync<T>(KvBytes[] words, Func<RespReply, T> read, CancellationToken stop) =>
        gate.WriteAsync(
            Command(CommandKind.Write, words), reply => new KvResult<T>(KvOutcome.Done, read(reply), null), deadline,
            stop);

    /// <summary>Repeats a blocking command, which is built for a timeout in milliseconds, until its reply is not null.
    /// Cancellation takes effect only between two commands, so that it cannot lose an element.</summary>
    internal async ValueTask<KvResult<T>> WaitAsync<T>(
        CommandKind kind, Func<long, KvBytes[]> words, Func<RespReply, T> read, TimeSpan timeout,
        CancellationToken stop)
    {
        timeout = timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : timeout;
        ArgumentOutOfRangeException.ThrowIfLessThan(timeout, TimeSpan.Zero);
        var (started, reply) = (Stopwatch.GetTimestamp(), RespReply.Null);
        try
        {
            for (var left = timeout; reply.IsNull && left >= TimeSpan.Zero;
                left = timeout - Stopwatch.GetElapsedTime(started))
            {
                stop.ThrowIfCancellationRequested();
                var block = left < s_blockMax ? left : s_blockMax;
                var command = Command(kind, words((long)block.TotalMilliseconds + 1));
                reply = await gate.RunBlockingAsync(command, block, deadline, stop).ConfigureAwait(false);
            }
            return new KvResult<T>(KvOutcome.Done, read(reply), null);
        }
        catch (ClientException error)
        {
            return CallOutcomes.Of<T>(error);
        }
    }

    internal async IAsyncEnumerable<T> ScanAsync<T>(
        string name, ScanOptions options, Func<RespReply, T[]> read, [EnumeratorCancellation] CancellationToken stop)
    {
        KvBytes cursor = "0";
        do
        {
            var arguments = CommandBuilder.Scan(cursor.Memory, options).Rest!;
            var page = await ReadAsync([name, key, .. arguments], reply => reply, stop).ConfigureAwait(false);
            cursor = page.At(0).Bytes;
            foreach (var item in read(page.At(1)))
                yield return item;
        }
        while (!cursor.Span.SequenceEqual("0"u8));
    }

    private ClientCommand Command(CommandKind kind, KvBytes[] words) => new()
    {
        Name = words[0].Memory.ToArray(),
        Kind = kind,
        Slot = HashSlot.Of(key.Span),
        ArgumentCount = words.Length - 1,
        Rest = [.. words.Skip(1).Select(static word => word.Memory)],
    };
}
