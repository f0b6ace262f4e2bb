namespace ShardStore.Tests.Histories;

/// <summary>A transaction that appends unique elements to lists, and reads whole lists.</summary>
public sealed class ListTransaction(string description)
{
    /// <summary>Each element with the length that its push returned, which is 0 without a reply.</summary>
    public List<(string Key, string Element, long Length)> Appends { get; } = [];

    public List<(string Key, string[] Elements)> Reads { get; } = [];

    public long CalledAt { get; init; }

    /// <summary>Stays in the far future if the outcome is unknown.</summary>
    public long ReturnedAt { get; set; } = long.MaxValue;

    /// <summary>An earlier transaction of its connection that must take effect first.</summary>
    public ListTransaction? After { get; set; }

    public override string ToString() => $"[{CalledAt}..{ReturnedAt}] {description}";
}

/// <summary>Checks strict serializability as Elle does (Kingsbury and Alvaro, 2020). The final lists reveal the order
/// of the writes, which gives the write-write, write-read and read-write dependencies. Together with real time, they
/// must have no cycle. Refused transactions are left out of the history, so their elements must not appear.</summary>
public static class ListAppendChecker
{
    public static string? FindViolation(List<ListTransaction> history, Dictionary<string, string[]> lists)
    {
        var writers = history.SelectMany(each => each.Appends.Select(append => (append.Element, each))).ToDictionary();
        var stored = lists.Values.SelectMany(list => list).CountBy(element => element).ToDictionary();
        if (stored.FirstOrDefault(pair => pair.Value > 1 || !writers.ContainsKey(pair.Key)).Key is { } extra)
            return $"element {extra} was appended twice, or by a transaction that was refused";
        var before = history
            .Where(each => each.ReturnedAt < long.MaxValue || each.Appends.Exists(a => stored.ContainsKey(a.Element)))
            .ToDictionary(each => each, each => each.After is { } after ? [after] : new List<ListTransaction>());
        foreach (var (transaction, earlier) in before)
        {
            foreach (var (key, element, length) in transaction.Appends)
            {
                var place = Array.IndexOf(lists[key], element);
                if (place < 0 || (length > 0 && length != place + 1))
                    return $"element {element} is at {place} in {key}, but its push returned {length}: {transaction}";
                if (place > 0)
                    earlier.Add(writers[lists[key][place - 1]]);
            }
            foreach (var (key, elements) in transaction.Reads)
            {
                if (!elements.SequenceEqual(lists[key].Take(elements.Length)))
                    return $"{key} does not begin with {string.Join(' ', elements)}: {transaction}";
                if (elements.Length > 0)
                    earlier.Add(writers[elements[^1]]);
                if (elements.Length < lists[key].Length)
                    before[writers[lists[key][elements.Length]]].Add(transaction);
            }
        }
        return FindCycle(before);
    }

    private static string? FindCycle(Dictionary<ListTransaction, List<ListTransaction>> before)
    {
        var byCall = before.Keys.OrderBy(each => each.CalledAt).ToList();
        var byReturn = before.Keys.OrderBy(each => each.ReturnedAt).ToList();
        while (byCall.Count > 0)
        {
            var candidates = byCall.TakeWhile(each => each.CalledAt <= byReturn[0].ReturnedAt);
            var next = candidates.FirstOrDefault(
                each => !before[each].Exists(earlier => earlier != each && before.ContainsKey(earlier)));
            if (next is null)
                return "transactions form a cycle; none of these can be next:\n" + string.Join('\n', candidates);
            before.Remove(next);
            byCall.Remove(next);
            byReturn.Remove(next);
        }
        return null;
    }
}
