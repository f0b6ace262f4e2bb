using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ShardStore.Client.Requests;
using ShardStore.Resp;
using static ShardStore.Client.Requests.TypedReplies;

namespace ShardStore.Client;

/// <summary>A key that holds a JSON document. Paths are JSONPath expressions, and <c>$</c> is the whole document.
/// Values are JSON text, except in the methods that take a <see cref="JsonTypeInfo{T}"/>.</summary>
public sealed class JsonKey
{
    private const int DepthMax = 129;

    private readonly KeyCalls _calls;

    internal JsonKey(KeyCalls calls) => _calls = calls;

    private KvBytes Key => _calls.Key;

    /// <summary>Returns the whole document, or null.</summary>
    public ValueTask<KvBytes?> GetAsync(CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["JSON.GET", Key], Value, cancellationToken);

    /// <summary>Returns the values that a path matches. A key that does not exist has none.</summary>
    public ValueTask<T?[]> QueryAsync<T>(
        string path, JsonTypeInfo<T> type, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(
            ["JSON.GET", Key, Checked(path)], reply => Matches(reply, match => match.Deserialize(type)),
            cancellationToken);

    /// <summary>Replaces the matches, or adds a member to an existing object. Returns true if a value was set.
    /// </summary>
    public ValueTask<KvResult<bool>> SetAsync(
        string path, KvBytes json, SetCondition condition = default, CancellationToken cancellationToken = default)
    {
        KvBytes[] option = condition == default ? [] : [condition == SetCondition.IfAbsent ? "NX" : "XX"];
        return _calls.WriteAsync(["JSON.SET", Key, Checked(path), json, .. option], Acknowledged, cancellationToken);
    }

    /// <summary>Serializes a value and sets it like <see cref="SetAsync"/>.</summary>
    public ValueTask<KvResult<bool>> SetValueAsync<T>(
        string path, T value, JsonTypeInfo<T> type, CancellationToken cancellationToken = default) =>
        SetAsync(path, JsonSerializer.SerializeToUtf8Bytes(value, type), default, cancellationToken);

    /// <summary>Applies a merge patch (RFC 7396). Returns false if the parent of the path does not exist.</summary>
    public ValueTask<KvResult<bool>> MergeAsync(
        string path, KvBytes patch, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["JSON.MERGE", Key, Checked(path), patch], Acknowledged, cancellationToken);

    /// <summary>Removes the matches, and returns their number.</summary>
    public ValueTask<KvResult<long>> RemoveAsync(string path, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["JSON.DEL", Key, Checked(path)], Number, cancellationToken);

    /// <summary>Adds to the matching numbers. Returns each sum, or JSON null for a match that is not a number.
    /// </summary>
    public ValueTask<KvResult<JsonElement[]>> IncrementAsync(
        string path, decimal by = 1, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(
            ["JSON.NUMINCRBY", Key, Checked(path), FormattableString.Invariant($"{by}")],
            reply => Matches(reply, match => match.Clone()), cancellationToken);

    /// <summary>Appends to the matching arrays. Returns each length, or null for a match that is not an array.
    /// </summary>
    public ValueTask<KvResult<long?[]>> AppendAsync(
        string path, IEnumerable<KvBytes> values, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(
            ["JSON.ARRAPPEND", Key, Checked(path), .. values], reply => Each(reply, NumberOrNull), cancellationToken);

    /// <summary>A legacy path would change the form of the replies.</summary>
    private static string Checked(string path) => path is "$" or ['$', '.' or '[', ..] ? path
        : throw new ArgumentException($"'{path}' is not a JSONPath; begin it with '$.' or '$['", nameof(path));

    private static T[] Matches<T>(RespReply reply, Func<JsonElement, T> read)
    {
        if (reply.IsNull)
            return [];
        using var matches = JsonDocument.Parse(reply.Bytes, new JsonDocumentOptions { MaxDepth = DepthMax });
        return [.. matches.RootElement.EnumerateArray().Select(read)];
    }
}
