using ShardStore.Engine;
using ShardStore.Resp;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Nodes;

/// <summary>A script without a connection: it may use every command of its shard, and nothing else.</summary>
internal sealed class SimulatedScriptCall(SimulatedWorld world) : ScriptCall
{
    protected override CommandTable Commands => ShardCommands.Table;

    protected override ScriptMemory Memory { get; } = new(256 << 20);

    public override void SetRunning(bool isRunning) => world.Trace.Add($"long script running: {isRunning}");

    protected override string? Authorize(CommandSpec spec, ArgumentList arguments, bool isDryRun) => null;

    protected override bool TryExecute(CommandSpec spec, ArgumentList arguments, RespWriter reply) => false;

    protected override void Log(int level, string message) => world.Trace.Add(message);
}
