using ShardStore.Simulation.Checks;
using ShardStore.Simulation.Clients;
using ShardStore.Tests.Histories;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>In these histories, "|" separates connections that run at the same time, and ";" waits for all replies.
/// The operation a=1 writes, a:1 reads, a: finds nothing, "+" joins atomic steps and "?" marks an unknown outcome.
/// </summary>
public sealed class PipelineCheckerTests
{
    [Theory]
    [InlineData("reads follow a concurrent write", "a=1 | a: a:1")]
    [InlineData("different connections have no order", "a=1 | a:1 | a:")]
    [InlineData("the write that was sent first is applied last", "a=1 | a=2 | a:2 a:1")]
    [InlineData("an unknown write is never applied", "?a=1 ; a:")]
    [InlineData("an unknown write is applied late", "?a=1 a=2 ; a:2 ; a:1")]
    [InlineData("exchanges form a chain", "a:1+a=2 | a:+a=1 ; a:2")]
    public void A_correct_history_is_accepted(string name, string history) =>
        Assert.True(PipelineChecker.FindViolation(Parse(history)) is null, name);

    [Theory]
    [InlineData("a read overtakes a read", "a=1 | a:1 a:")]
    [InlineData("a write overtakes a read", "a:1 a=1")]
    [InlineData("a read overtakes a write", "a=1 a:")]
    [InlineData("a write overtakes a write", "a=1 a=2 ; a:1")]
    [InlineData("writes to different keys change places", "a=1 b=2 | b:2 a:")]
    [InlineData("an unknown write overtakes a read", "a:1 ?a=1")]
    [InlineData("a read is stale", "a=1 ; a:")]
    [InlineData("a write is applied twice", "?a=1 | a=2 | a:1 a:2 a:1")]
    [InlineData("a refused write is applied", "a:1")]
    [InlineData("half of a transaction is visible", "a=1+b=1 | a:1+b:")]
    [InlineData("two exchanges return the same value", "a:+a=1 | a:+a=2")]
    public void A_wrong_history_is_rejected(string name, string history) =>
        Assert.True(PipelineChecker.FindViolation(Parse(history)) is not null, name);

    private static List<PipelinedOperation> Parse(string text)
    {
        List<PipelinedOperation> history = [];
        foreach (var (phase, connections) in text.Split(" ; ").Index())
        {
            foreach (var connection in connections.Split(" | "))
            {
                var first = history.Count;
                foreach (var word in connection.Split(' '))
                    history.Add(Operation(word, phase, history[first..].FindAll(earlier => earlier.IsKnown)));
            }
        }
        return history;
    }

    private static PipelinedOperation Operation(string word, int phase, List<PipelinedOperation> after) => new(word)
    {
        CalledAt = 2 * phase,
        ReturnedAt = word[0] == '?' ? long.MaxValue : (2 * phase) + 1,
        Reads = Steps(word, ':'),
        Writes = Steps(word, '='),
        After = after,
    };

    private static List<KeyValue> Steps(string word, char sign) => [.. word.TrimStart('?').Split('+')
        .Where(step => step[1] == sign).Select(step => new KeyValue(step[..1], step.Length > 2 ? step[2..] : null))];
}
