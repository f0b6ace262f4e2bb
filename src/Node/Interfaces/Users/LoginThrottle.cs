using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>Bounds the rate at which one address can try different passwords, without locking out the clients there
/// that know the right one. Thread-safe.
///
/// The attempts of an address are checked one at a time, with a short pause after each wrong one. The long, growing
/// delay applies only to the reply to a wrong password, so it holds up nobody else. A wrong password that is sent again
/// is no new guess and costs nothing.</summary>
internal sealed class LoginThrottle(TimeProvider time)
{
    public const string Busy = "ERR too many logins are waiting; try again";

    /// <summary>Different attempts of one address that wait to be checked.</summary>
    public const int QueuedMax = 128;

    /// <summary>At most five guesses a second are checked.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>A password that was verified before is accepted without waiting in the queue, so every rejected
    /// attempt has been a guess as well. An address whose queue overflows is therefore blocked for this long.</summary>
    public static readonly TimeSpan BlockTime = TimeSpan.FromSeconds(1);

    /// <summary>People mistype.</summary>
    private const int FreeFailures = 3;
    private const int FirstDelayMs = 100;

    /// <summary>Shorter than the timeouts of most clients, which should still get to see the error.</summary>
    private const int DelayMsMax = 5_000;
    private const int AllQueuedMax = 4096;
    private const int AddressesMax = 10_000;
    private const int RememberedMax = 10_000;

    private static readonly TimeSpan s_forgetTime = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Source> _byAddress = new(StringComparer.Ordinal);
    private readonly HashSet<(string Address, string Attempt)> _wrong = [];
    private readonly long _createdAt = time.GetTimestamp();
    private int _queued;

    private TimeSpan Now => time.GetElapsedTime(_createdAt);

    public bool IsBlocked(string address)
    {
        lock (_gate)
            return _byAddress.TryGetValue(address, out var source) && Now < source.BlockedUntil;
    }

    /// <summary>Returns null if the password is right, and otherwise the error to reply with.</summary>
    /// <param name="address">The client's address.</param>
    /// <param name="attempt">Equal for attempts that must have the same result.</param>
    /// <param name="verify">Checks the password.</param>
    public async Task<string?> CheckAsync(string address, string attempt, Func<Task<bool>> verify)
    {
        var mine = new TaskCompletionSource<TimeSpan?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<TimeSpan?>? result;
        Task? previous = null;
        Source source;
        lock (_gate)
        {
            source = SourceOf(address);
            if (_wrong.Contains((address, attempt)))
                return RespErrorText.WrongPassword;
            if (Now < source.BlockedUntil)
                return TooMany(address);
            if (!source.Queued.TryGetValue(attempt, out result))
            {
                if (source.Queued.Count >= QueuedMax || _queued >= AllQueuedMax)
                {
                    source.BlockedUntil = Now + BlockTime;
                    return source.Queued.Count >= QueuedMax ? TooMany(address) : Busy;
                }
                _queued++;
                previous = source.Last;
                source.Last = source.Queued[attempt] = result = mine.Task;
            }
        }
        if (previous is not null)
            await RunAsync(source, attempt, previous, verify, mine).ConfigureAwait(false);
        if (await result.ConfigureAwait(false) is not { } delay)
            return null;
        await Task.Delay(delay, time).ConfigureAwait(false);
        return RespErrorText.WrongPassword;
    }

    private static string TooMany(string address) => $"ERR too many login attempts from {address}; try again later";

    /// <summary>Sets the result to null for a right password, and otherwise to the delay of the reply.</summary>
    private async Task RunAsync(
        Source source, string attempt, Task previous, Func<Task<bool>> verify, TaskCompletionSource<TimeSpan?> result)
    {
        TimeSpan? delay = TimeSpan.Zero;
        try
        {
            await previous.ConfigureAwait(false);
            if (source.NextCheck - Now is { Ticks: > 0 } pause)
                await Task.Delay(pause, time).ConfigureAwait(false);
            delay = await verify().ConfigureAwait(false) ? null : NoteFailure(source, attempt);
        }
        finally
        {
            lock (_gate)
            {
                source.Queued.Remove(attempt);
                _queued--;
            }
            result.SetResult(delay);
        }
    }

    private TimeSpan NoteFailure(Source source, string attempt)
    {
        lock (_gate)
        {
            if (_wrong.Count >= RememberedMax)
                _wrong.Clear();
            _wrong.Add((source.Address, attempt));
            // A successful login resets nothing: whoever has one account could use it to keep guessing at others.
            source.Failures = Now - source.LastFailure > s_forgetTime ? 1 : source.Failures + 1;
            source.LastFailure = Now;
            if (source.Failures <= FreeFailures)
                return TimeSpan.Zero;
            source.NextCheck = Now + Pause;
            var doublings = (int)Math.Min(source.Failures - FreeFailures - 1, 10);
            return TimeSpan.FromMilliseconds(Math.Min(DelayMsMax, FirstDelayMs << doublings));
        }
    }

    private Source SourceOf(string address)
    {
        if (_byAddress.TryGetValue(address, out var source))
            return source;
        if (_byAddress.Count >= AddressesMax)
        {
            // Many at once, so that a stream of new addresses does not sort the table for each login.
            var idle = _byAddress.Values.Where(known => known.Queued.Count == 0).OrderBy(known => known.LastFailure);
            foreach (var oldest in idle.Take(AddressesMax / 10).ToArray())
                _byAddress.Remove(oldest.Address);
        }
        return _byAddress[address] = new Source(address);
    }

    private sealed class Source(string address)
    {
        public string Address => address;
        public Dictionary<string, Task<TimeSpan?>> Queued { get; } = new(StringComparer.Ordinal);
        public Task Last { get; set; } = Task.CompletedTask;
        public long Failures { get; set; }
        public TimeSpan LastFailure { get; set; }
        public TimeSpan NextCheck { get; set; }
        public TimeSpan BlockedUntil { get; set; }
    }
}
