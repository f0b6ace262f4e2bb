using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Scripting;

namespace ShardStore.Node.Tests.Server;

public sealed class CompiledScriptsTests
{
    private const int BytesMax = 1 << 20;

    [Fact]
    public void Syntax_trees_are_charged_by_their_own_size_and_the_oldest_are_dropped()
    {
        var compiled = new CompiledScripts(BytesMax);
        var sizes = new List<long>();
        for (var i = 0; i < 20; i++)
        {
            var source = $"#!lua\nreturn {{{i}{string.Concat(Enumerable.Repeat(",{1,2}", 500))}}}";
            var script = new EvalScript(Encoding.ASCII.GetBytes(source)) { Compiled = compiled.Add };
            script.Compiled += (_, bytes) => sizes.Add(bytes);
            script.Compile();
            Assert.InRange(sizes[i], 20 * source.Length, BytesMax);
            Assert.InRange(compiled.Bytes, sizes[i], BytesMax);
        }
        Assert.InRange(sizes.Sum(), BytesMax, long.MaxValue);
    }
}
