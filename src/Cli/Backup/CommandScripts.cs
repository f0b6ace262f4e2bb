using ShardStore.Client;

namespace ShardStore.Cli.Backup;

/// <summary>Writes to one key must stay in order, so a script runs many of them in one round trip.</summary>
internal static class CommandScripts
{
    // Each command follows its number of words, of which Lua can unpack only a few thousand.
    private const int CommandWordsMax = 1000;
    private const int ScriptWordsMax = 8000;
    private const int ScriptBytesMax = 256 << 10;
    private const string RunEach = "local i, replies = 1, {} while ARGV[i] do local j = i + ARGV[i] "
        + "replies[#replies + 1] = redis.call(unpack(ARGV, i + 1, j)) i = j + 1 end return replies";

    public static IEnumerable<KvBytes[]> Together(KvBytes key, IEnumerable<KvBytes[]> commands) =>
        Runs(commands).Select(run => Join(key, run));

    /// <summary>Divides commands into runs that fit into a script.</summary>
    public static IEnumerable<List<KvBytes[]>> Runs(IEnumerable<KvBytes[]> commands)
    {
        var (run, words, bytes) = (new List<KvBytes[]>(), 0, 0L);
        foreach (var command in commands)
        {
            var ownWords = command.Length > CommandWordsMax ? ScriptWordsMax : command.Length;
            var ownBytes = command.Sum(word => (long)word.Length);
            if (run.Count > 0 && (words + ownWords > ScriptWordsMax || bytes + ownBytes > ScriptBytesMax))
            {
                yield return run;
                (run, words, bytes) = ([], 0, 0);
            }
            run.Add(command);
            (words, bytes) = (words + ownWords, bytes + ownBytes);
        }
        if (run.Count > 0)
            yield return run;
    }

    /// <summary>A single command stays as it is. The script for several returns an array of their replies.</summary>
    public static KvBytes[] Join(KvBytes key, List<KvBytes[]> run) => run is [var only] ? only
        : ["EVAL", RunEach, "1", key, .. run.SelectMany(words => words.Prepend($"{words.Length}"))];
}
