using ShardStore.Balancer;
using ShardStore.Node;

namespace ShardStore.Cli.Tools.Demo;

/// <summary>The policy of both runs: the default one but for the threshold, and only the mode differs. Its times are
/// made for loads that are told in steps of five minutes (how far ahead to look, how long a shard rests); a replay runs
/// faster than the clock, and they run as fast as it does. What belongs to the machine (samples that must agree) stays
/// as it is.</summary>
internal static class DemoPolicy
{
    /// <summary>Both act some way below the capacity, as an operator would set it: a node relieved to just under it
    /// crosses it again with the noise of every second, whoever balances.</summary>
    public const double Threshold = 0.75;

    /// <summary>So long a node's CPU, a median of seconds, still shows what has left it: no pace of the load changes
    /// that, and who does not wait for it moves everything away.</summary>
    private const double SettleSeconds = 5;

    private const double UsualStepSeconds = 300;

    public static BalancingPolicy Of(BalancerMode mode, int stepSeconds)
    {
        var (usual, pace) = (BalancingPolicy.Default, stepSeconds / UsualStepSeconds);
        return usual with
        {
            Mode = mode,
            Triggers = usual.Triggers with
            {
                Threshold = Threshold,
                HorizonMinutes = usual.Triggers.HorizonMinutes * pace,
            },
            Limits = usual.Limits with
            {
                CooldownSeconds = usual.Limits.CooldownSeconds * pace,
                LeaderCooldownSeconds = usual.Limits.LeaderCooldownSeconds * pace,
                SettleSeconds = SettleSeconds,
            },
        };
    }
}
