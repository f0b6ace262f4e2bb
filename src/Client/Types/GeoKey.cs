using ShardStore.Client.Requests;
using ShardStore.Resp;
using static ShardStore.Client.Requests.KeyCalls;
using static ShardStore.Client.Requests.TypedReplies;

namespace ShardStore.Client;

/// <summary>A key that holds positions on the Earth. It is a sorted set, so <see cref="SortedSetKey"/> counts and
/// removes its members.</summary>
public sealed class GeoKey
{
    private readonly KeyCalls _calls;

    internal GeoKey(KeyCalls calls) => _calls = calls;

    private KvBytes Key => _calls.Key;

    /// <summary>Sets a member's position. Returns true if the member is new.</summary>
    public ValueTask<KvResult<bool>> AddAsync(
        KvBytes member, GeoPosition position, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["GEOADD", Key, .. position.Words, member], Flag, cancellationToken);

    /// <summary>Returns a member's position, or null.</summary>
    public ValueTask<GeoPosition?> GetPositionAsync(KvBytes member, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["GEOPOS", Key, member], FirstPosition, cancellationToken);

    /// <summary>Returns the distance between two members in meters, or null if one does not exist.</summary>
    public ValueTask<double?> GetDistanceAsync(
        KvBytes from, KvBytes to, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["GEODIST", Key, from, to], RealOrNull, cancellationToken);

    /// <summary>Returns the members within a distance, the nearest first.</summary>
    public ValueTask<KvBytes[]> SearchAsync(
        GeoPosition center, double meters, int count = int.MaxValue, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(
            ["GEOSEARCH", Key, "FROMLONLAT", .. center.Words, "BYRADIUS", Text(meters), "m", "COUNT", Text(count)],
            Values, cancellationToken);

    private static GeoPosition? FirstPosition(RespReply reply) =>
        reply.At(0).Items.Span is [var longitude, var latitude] ? new(Real(longitude), Real(latitude)) : null;
}

/// <summary>A position in degrees.</summary>
public readonly record struct GeoPosition(double Longitude, double Latitude)
{
    internal KvBytes[] Words => [Text(Longitude), Text(Latitude)];
}
