using System.Text;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Server.Scripting;

namespace ShardStore.Node.Tests.Server;

public sealed class ScriptCacheTests
{
    [Fact]
    public void A_script_is_found_by_its_source_and_its_digest_until_it_is_dropped()
    {
        var cache = new ScriptCache();
        var scripts = Enumerable.Range(0, ScriptState.ScriptsMax + 1)
            .Select(i => cache.Add(new EvalScript(Encoding.ASCII.GetBytes($"return {i}")))).ToArray();

        Assert.Null(cache.FindSource("return 0"u8));
        Assert.Null(cache.Find(scripts[0].Name));
        Assert.Same(scripts[1], cache.FindSource("return 1"u8));
        Assert.Same(scripts[1], cache.Find(scripts[1].Name));
    }
}
