namespace ShardStore.Cli.Tools.Demo;

/// <summary>One measurement of the hot node's CPU, in cores, at the lowest and the highest demand of the replay. It is
/// late if the machine could not keep up with the requests.</summary>
internal readonly record struct CalibrationTrial(double AtStart, double AtPeak, bool IsLate = false)
{
    /// <summary>Whether more demand took more CPU.</summary>
    public bool Rises => AtPeak > AtStart;

    /// <summary>Whether both are usable and differ by no more than a fraction of their size.</summary>
    public bool Agrees(CalibrationTrial other, double fraction) => Rises && other.Rises && !IsLate && !other.IsLate
        && Agree(AtStart, other.AtStart, fraction) && Agree(AtPeak, other.AtPeak, fraction);

    public CalibrationTrial MeanWith(CalibrationTrial other) =>
        new((AtStart + other.AtStart) / 2, (AtPeak + other.AtPeak) / 2);

    /// <summary>Why the trials so far do not calibrate the demo.</summary>
    public static string Problem(IReadOnlyList<CalibrationTrial> trials, TimeSpan waited) =>
        FormattableString.Invariant(trials switch
        {
            [.., { IsLate: true }] or [.., { IsLate: true }, _] =>
                (FormattableString)$"requests waited longer than a second",
            [.., { Rises: false } last] =>
                $"the hot node used {last.AtStart:F3} cores at low demand and only {last.AtPeak:F3} at peak demand",
            [.., var before, var last] => Unstable(before, last),
            _ => $"two measurements cannot finish within {waited.TotalSeconds:0} s",
        });

    private static FormattableString Unstable(CalibrationTrial one, CalibrationTrial next) =>
        $"the same load used {one.AtStart:F3}–{one.AtPeak:F3} cores, and then {next.AtStart:F3}–{next.AtPeak:F3}";

    private static bool Agree(double one, double other, double fraction) =>
        Math.Abs(one - other) <= fraction * Math.Max(one, other);
}
