using System.Text.RegularExpressions;

namespace ShardStore.Node.Tests.Commands;

/// <summary>Generates command lines from templates, in which [a] is optional, {a|b} is a choice and a capital letter
/// stands for a value. Some lines get a wrong, missing or extra word.</summary>
internal sealed class CommandGrammar(Random random, string templates, Func<char, string> valueOf)
{
    private static readonly string[] s_wrong = ["", "", "x", "-1", "0", "(", "1-", "x x", "-99999999999999999999"];
    private readonly string[] _templates = templates.Split('\n');

    public string Next()
    {
        var line = Regex.Replace(Pick(_templates), @"\[(.*?)\]", part => Pick(["", part.Groups[1].Value]));
        line = Regex.Replace(line, @"\{(.*?)\}", part => Pick(part.Groups[1].Value.Split('|')));
        var words = Regex.Replace(line, "[A-Z]", letter => valueOf(letter.Value[0]))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words.Length > 2 && random.Next(12) == 0)
            words[random.Next(2, words.Length)] = Pick(s_wrong);
        return string.Join(' ', words);
    }

    private string Pick(string[] choices) => choices[random.Next(choices.Length)];
}
