using ShardStore.Cli.Tools.Demo;

namespace ShardStore.Cli.Tests.Demo;

public sealed class CalibrationDeadlineTests
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    [Fact]
    public void Work_that_cannot_fit_is_canceled_before_it_starts()
    {
        using var deadline = new CalibrationDeadline(2 * s_hour, default);
        deadline.Reserve(s_hour);
        deadline.Require(s_hour);
        Assert.False(deadline.Token.IsCancellationRequested);
        Assert.Throws<OperationCanceledException>(() => deadline.Require(3 * s_hour));
    }

    [Fact]
    public void A_lifted_or_infinite_deadline_cancels_nothing()
    {
        using var lifted = new CalibrationDeadline(s_hour, default);
        using var infinite = new CalibrationDeadline(Timeout.InfiniteTimeSpan, default);
        lifted.Lift();
        lifted.Require(3 * s_hour);
        infinite.Require(3 * s_hour);
        Assert.False(lifted.Token.IsCancellationRequested || infinite.Token.IsCancellationRequested);
    }
}
