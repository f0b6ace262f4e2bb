namespace ShardStore.Node;

/// <summary>Finds the name that a mistyped word was meant to be.</summary>
internal static class Suggestion
{
    private const int ShortWordLength = 4;
    private const int PrefixLengthMin = 3;
    private const int SuggestionsMax = 3;

    /// <summary>Returns the closest names, or none if the word resembles no name.</summary>
    public static string[] For(string typed, IEnumerable<string> names)
    {
        var word = typed.TrimStart('-').ToLowerInvariant();
        var editsMax = word.Length <= ShortWordLength ? 1 : 2;
        var closest = names.Where(name => name != typed).Distinct()
            .GroupBy(name => Cost(word, name.TrimStart('-').ToLowerInvariant(), editsMax))
            .MinBy(same => same.Key);
        return closest is not null && closest.Key <= editsMax ? [.. closest.Take(SuggestionsMax)] : [];
    }

    private static int Cost(string word, string name, int editsMax)
    {
        var edits = Math.Abs(word.Length - name.Length) > editsMax ? int.MaxValue : Distance(word, name);
        var isPrefix = word.Length >= PrefixLengthMin && name.StartsWith(word, StringComparison.Ordinal);
        return isPrefix ? Math.Min(edits, editsMax) : edits;
    }

    /// <summary>The edit distance, in which swapping two adjacent letters counts as one edit.</summary>
    private static int Distance(string a, string b)
    {
        var rows = new int[a.Length + 1][];
        rows[0] = [.. Enumerable.Range(0, b.Length + 1)];
        for (var i = 1; i <= a.Length; i++)
        {
            var row = rows[i] = new int[b.Length + 1];
            row[0] = i;
            for (var j = 1; j <= b.Length; j++)
            {
                var replaced = rows[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
                row[j] = Math.Min(replaced, 1 + Math.Min(rows[i - 1][j], row[j - 1]));
                if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                    row[j] = Math.Min(row[j], rows[i - 2][j - 2] + 1);
            }
        }
        return rows[^1][^1];
    }
}
