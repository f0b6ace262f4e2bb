using ShardStore.Engine;
using ShardStore.Node.Forwarding;
using ShardStore.Node.Requests;
using ShardStore.Resp;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Nodes;

/// <summary>Forwards scripts as their source code. Like a real node, it sometimes cannot accept a request.</summary>
internal sealed class SimulatedHooks(SimulatedWorld world, SimulatedLoop[] loops) : IForwardingHooks
{
    public void DescribeScripts(ClientRequest request, bool withSources, RespArguments into) =>
        into.Add(request.Arguments[1]);

    public bool TryAccept(int fromNode, ClientRequest request, ArgumentList scripts)
    {
        if (scripts.Count > 0)
            request.Script = new SimulatedScriptCall(world) { Programs = { (new EvalScript(scripts[0]), null) } };
        Array.ForEach(loops, loop => loop.Wake());
        return !world.Chance(0.01);
    }

    public void OnServed(ClientRequest request, long nowMicros) =>
        world.Counters.Count("forwarded writes repeated", request.MayHaveRun && !request.WasRejected ? 1 : 0);
}
