namespace ShardStore.Engine;

/// <summary>Resolves the repeated names of a parsed object: a member keeps its first position and its last value.
/// </summary>
internal static class DuplicateNames
{
    private const int NamesMax = 1 << 18;

    /// <summary>Rewrites the object that extends from <paramref name="start"/> to the end of the buffer.</summary>
    public static void Remove(TextBuffer buffer, int start)
    {
        var text = buffer.From(start).ToArray();
        var members = new OrderedDictionary<Range, Range>(EqualityComparer<Range>.Create(
            (left, right) => text.AsSpan(left).SequenceEqual(text.AsSpan(right)), name => HashOf(text.AsSpan(name))));
        for (var at = 1; at < text.Length;)
        {
            var valueAt = at + JsonText.LengthOf(text.AsSpan(at)) + 1;
            var end = valueAt + JsonText.LengthOf(text.AsSpan(valueAt));
            members[at..valueAt] = at..end;
            if (members.Count > NamesMax)
                throw JsonLimits.Exceeded($"an object with more than {NamesMax} members must not repeat a name");
            at = end + 1;
        }
        buffer.Length = start;
        foreach (var member in members.Values)
        {
            buffer.Add(buffer.Length == start ? '{' : ',');
            buffer.Add(text.AsSpan(member));
        }
        buffer.Add('}');
    }

    private static int HashOf(ReadOnlySpan<byte> name)
    {
        var hash = default(HashCode);
        hash.AddBytes(name);
        return hash.ToHashCode();
    }
}
