using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Resp;

namespace ShardStore.Node.Tests.Users;

public sealed class LoginThrottleTests
{
    private const string Address = "10.0.0.1";
    private const string Wrong = RespErrorText.WrongPassword;
    private readonly SkippingTime _time = new();
    private readonly LoginThrottle _throttle;
    private int _checks;

    public LoginThrottleTests() => _throttle = new LoginThrottle(_time);

    [Fact]
    public async Task Replies_to_different_wrong_passwords_take_longer_and_longer()
    {
        var delays = new List<double>();
        for (var i = 0; i < 11; i++)
        {
            _time.Pass(LoginThrottle.Pause);
            delays.Add(await MillisecondsOfAsync($"guess {i}", Wrong));
        }
        Assert.Equal([0, 0, 0, 100, 200, 400, 800, 1600, 3200, 5000, 5000], delays);
        Assert.Equal(0, await MillisecondsOfAsync("guess", Wrong, address: "10.0.0.2"));
        Assert.Equal(0, await MillisecondsOfAsync("right", null));
        Assert.Equal(5000, await MillisecondsOfAsync("another guess", Wrong));
        _time.Pass(TimeSpan.FromMinutes(11));
        Assert.Equal(0, await MillisecondsOfAsync("a typo", Wrong));
    }

    [Fact]
    public async Task A_stale_password_is_checked_once_and_delays_nobody()
    {
        var replies = await Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => TryAsync("old")));
        Assert.All(replies, reply => Assert.Equal(Wrong, reply));
        Assert.Equal(1, _checks);
        Assert.Equal(0, await MillisecondsOfAsync("right", null));
    }

    [Fact]
    public async Task Parallel_guesses_are_checked_one_at_a_time_with_a_pause()
    {
        var release = new TaskCompletionSource<bool>();
        var first = _throttle.CheckAsync(Address, "first", () => release.Task);
        var checkedAt = new List<TimeSpan>();
        var guesses = Enumerable.Range(0, 50).Select(i => _throttle.CheckAsync(Address, $"guess {i}", () =>
        {
            checkedAt.Add(_time.GetElapsedTime(0));
            return Task.FromResult(false);
        })).ToArray();
        var right = TryAsync("right");
        Assert.Empty(checkedAt);
        release.SetResult(false);
        await Task.WhenAll([first, .. guesses]);
        Assert.Null(await right);
        Assert.Equal(50, checkedAt.Count);
        Assert.All(checkedAt.Zip(checkedAt.Skip(1)).Skip(2), pair => Assert.True(
            pair.Second - pair.First >= LoginThrottle.Pause, $"{pair.First}, {pair.Second}"));
    }

    [Fact]
    public async Task A_flood_cannot_probe_the_cache_of_verified_passwords()
    {
        var desk = new PasswordDesk(_time);
        var user = UserRules.Apply(
            new User("app"), ["on", ">right"], AllCommands.Table, out _, saltOf: StoredPassword.ForValidation)!;
        Assert.Null(await desk.CheckAsync("app", user, Sha256("right"), Address));
        // Occupies every thread of the verifier, so that the queue only grows.
        using var release = new ManualResetEventSlim();
        var busy = Enumerable.Range(0, Environment.ProcessorCount)
            .Select(_ => desk.RunAsync(() => release.Wait(TimeSpan.FromSeconds(60)))).ToArray();
        var queued = Enumerable.Range(0, LoginThrottle.QueuedMax)
            .Select(i => desk.CheckAsync("app", user, Sha256($"guess {i}"), Address)).ToArray();
        Assert.True(desk.Knows(user, Sha256("right"), Address));

        Assert.Equal($"ERR too many login attempts from {Address}; try again later",
            await desk.CheckAsync("app", user, Sha256("one more"), Address));
        Assert.False(desk.Knows(user, Sha256("right"), Address));
        Assert.True(desk.Knows(user, Sha256("right"), "10.0.0.2"));
        _time.Pass(LoginThrottle.BlockTime);
        Assert.True(desk.Knows(user, Sha256("right"), Address));
        release.Set();
        await Task.WhenAll(busy);
        Assert.All(await Task.WhenAll(queued), reply => Assert.Equal(Wrong, reply));
    }

    private static byte[] Sha256(string password) =>
        System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(password));

    private Task<string?> TryAsync(string password, string address = Address) =>
        _throttle.CheckAsync(address, password, async () =>
        {
            Interlocked.Increment(ref _checks);
            await Task.Yield();
            return password == "right";
        });

    private async Task<double> MillisecondsOfAsync(string password, string? reply, string address = Address)
    {
        var began = _time.GetTimestamp();
        Assert.Equal(reply, await TryAsync(password, address));
        return _time.GetElapsedTime(began).TotalMilliseconds;
    }

    /// <summary>A timer fires at once and moves the clock forward by its due time.</summary>
    private sealed class SkippingTime : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public void Pass(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);

        public override long GetTimestamp() => Interlocked.Read(ref _ticks);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Pass(dueTime);
            return System.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
