namespace ShardStore.Balancer.Simulation;

/// <summary>How the mix of requests and the size of each shard change over the simulated time. A shard without a row
/// keeps what the design gives it, and the last value of a row lasts.</summary>
/// <param name="mixes">For each shard, the mix in each step.</param>
/// <param name="sizes">For each shard, its bytes at the start of each step.</param>
public sealed class ShardChanges(RequestMix[]?[] mixes, float[]?[] sizes)
{
    private static readonly RequestMix s_unknown = new(double.NaN, double.NaN, double.NaN);

    /// <summary>The shard after a part of a step has passed.</summary>
    internal ShardTraits Of(int shard, ShardTraits usual, int step, double part)
    {
        var traits = mixes[shard] is null ? usual : ClusterDraw.With(usual, Mix(shard, step));
        return sizes[shard] is null ? traits : traits with { SizeBytes = (long)Size(shard, step, part) };
    }

    /// <summary>NaN without a row.</summary>
    internal RequestMix Mix(int shard, int step) => mixes[shard] is { } row ? At(row, step) : s_unknown;

    /// <summary>NaN without a row. The middle of a step has its mean.</summary>
    internal float Size(int shard, int step, double part = 0.5) =>
        sizes[shard] is { } row ? float.Lerp(At(row, step), At(row, step + 1), (float)part) : float.NaN;

    private static T At<T>(T[] row, int step) => row[Math.Clamp(step, 0, row.Length - 1)];
}
