using Xunit;

namespace ShardStore.Lua.Tests;

public class ConformanceTests
{
    /// <summary>Each case is a line of code, followed by the line that describe.lua returns for it on Redis.</summary>
    [Fact]
    public void The_language_and_its_libraries_give_the_results_of_Redis()
    {
        var state = new LuaState(BaseLibrary.CreateGlobals());
        var describe = new LuaChunk("describe", Read("describe.lua"), state.Meter);
        var differences = new List<string>();
        foreach (var lines in Read("cases.txt").TrimEnd().Split('\n').Chunk(2))
        {
            state.Start(new LuaLimits(StepsMax: 100_000_000, BytesMax: 16 << 20), randomSeed: 0);
            state.Globals["ARGV"] = new LuaTable { [1] = lines[0] };
            var (expected, actual) = (lines[1].TrimStart(), state.Invoke(describe.Main).String);
            if (expected != actual)
                differences.Add($"{lines[0]}\n  Redis: {expected}\n  here:  {actual}");
            Assert.Equal(0, state.Top);
        }
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    private static string Read(string name) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, name));
}
