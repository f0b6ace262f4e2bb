using System.Text;
using ShardStore.Resp;

namespace ShardStore.Engine.Tests;

/// <summary>Runs scripts as a leader does, with one budget after the other, and applies their writes to two replicas.
/// The shard holds the key tag {b} but not {a}. Its clock counts entries, so no script runs out of time.</summary>
internal sealed class ScriptedShard
{
    private readonly ScriptBatch _batch;

    public ScriptedShard() => _batch = new ScriptBatch(Replicas.Leader, seed: 0);

    public Replicas Replicas { get; } = new();
    public ScriptMemory Memory { get; init; } = new(1L << 30);
    public int Level { get; init; } = CommandLevel.Current;

    public static FunctionLibrary Library(string code) =>
        FunctionLibrary.Load(Encoding.ASCII.GetBytes("#!lua name=test\n" + code));

    public string Eval(string code) => Run(Request(code));

    /// <summary>Calls the library's only function.</summary>
    public string Call(FunctionLibrary library) =>
        Run(Request("fcall f 0", library.Programs().Single()));

    public Invocation Request(string code) => Request("eval code 0", new EvalScript(Encoding.ASCII.GetBytes(code)));

    public Invocation Request(string line, LuaProgram program)
    {
        var request = Replicas.Request(line);
        (request.IsWrite, request.Level) = (true, Level);
        request.Script = new ShardCall(this) { Range = new ShardRange(1, 0, 8191), Programs = { (program, null) } };
        return request;
    }

    public string Run(Invocation request)
    {
        ScriptBudget[] budgets = [ScriptBudget.Short, ScriptBudget.Medium, ScriptBudget.Full];
        Assert.NotNull(Array.Find(budgets, budget => Attempt([request], budget).Count == 1));
        var reply = Replicas.Write([request])[0];
        Assert.True(Replicas.AreEqual);
        return reply;
    }

    public ScriptOutcome Attempt(List<Invocation> requests, ScriptBudget budget) => _batch.Run(requests, new()
    {
        Index = Replicas.Index + 1,
        TimeMs = Replicas.NowMs,
        Budget = budget,
        NowMicros = () => (long)Replicas.Index,
        EntryBytesMax = 1 << 20,
    });

    private sealed class ShardCall(ScriptedShard shard) : ScriptCall
    {
        protected internal override CommandTable Commands => ShardCommands.Table;

        protected internal override ScriptMemory Memory => shard.Memory;

        public override void SetRunning(bool isRunning)
        {
        }

        protected internal override string? Authorize(
            CommandSpec spec, ArgumentList arguments, int database, bool isDryRun) => null;

        protected internal override bool TryExecute(CommandSpec spec, ArgumentList arguments, RespWriter reply) =>
            false;

        protected internal override void Log(int level, string message)
        {
        }
    }
}
