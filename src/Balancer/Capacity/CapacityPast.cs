namespace ShardStore.Balancer.Capacity;

/// <summary>The history of a shard beyond its request rate. Each series has a mean for every step of
/// <see cref="CapacityInput.History"/>, or NaN.</summary>
public sealed record ShardPast(float[] Reads, float[] Writes, float[] BytesIn, float[] BytesOut, float[] Sizes)
{
    internal RequestMix Mix(int step) => RequestMix.Of(Reads[step], Writes[step], BytesIn[step], BytesOut[step]);

    internal ShardPast Select(Func<float[], float[]> change) =>
        new(change(Reads), change(Writes), change(BytesIn), change(BytesOut), change(Sizes));
}

/// <summary>The history of a tenant, on the same steps.</summary>
/// <param name="Name">As in the policy.</param>
/// <param name="Demand">In units per second, including what was delayed or refused.</param>
/// <param name="Served">In units per second.</param>
/// <param name="Shares">The fraction of its work that goes to each shard.</param>
public sealed record TenantPast(
    string Name, float[] Demand, float[] Served, IReadOnlyDictionary<ShardId, double> Shares)
{
    public double StoredBytes { get; init; }

    public double GrowthBytesPerSecond { get; init; }
}
