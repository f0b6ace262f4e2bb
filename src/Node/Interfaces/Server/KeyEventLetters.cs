using System.Text;
using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>The letters of notify-keyspace-events, in the order in which Redis tells them.</summary>
internal static class KeyEventLetters
{
    private static readonly (char Letter, KeyEventKinds Kind)[] Letters =
    [
        ('A', KeyEventKinds.All), ('g', KeyEventKinds.Generic), ('$', KeyEventKinds.String), ('l', KeyEventKinds.List),
        ('s', KeyEventKinds.Set), ('h', KeyEventKinds.Hash), ('z', KeyEventKinds.SortedSet),
        ('x', KeyEventKinds.Expired), ('e', KeyEventKinds.Evicted), ('t', KeyEventKinds.Stream),
        ('d', KeyEventKinds.Module), ('n', KeyEventKinds.New), ('K', KeyEventKinds.ByKey),
        ('E', KeyEventKinds.ByEvent), ('m', KeyEventKinds.Missed),
    ];

    public static bool TryParse(string text, out KeyEventKinds kinds)
    {
        kinds = KeyEventKinds.None;
        foreach (var letter in text)
        {
            var place = Array.FindIndex(Letters, pair => pair.Letter == letter);
            if (place < 0)
                return false;
            kinds |= Letters[place].Kind;
        }
        return true;
    }

    public static string Write(KeyEventKinds kinds)
    {
        var text = new StringBuilder();
        foreach (var (letter, kind) in Letters)
        {
            if (!kinds.HasFlag(kind))
                continue;
            text.Append(letter);
            if (kind == KeyEventKinds.All)
                kinds &= ~KeyEventKinds.All;
        }
        return text.ToString();
    }
}
