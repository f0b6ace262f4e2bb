using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Asks questions from any thread, and encodes and decodes them off the loop.</summary>
internal static class AsyncQuestions
{
    public static async Task<Answer<TReply>> AskAsync<TRequest, TReply>(
        this MetadataAccess access, int node, Question<TRequest, TReply> question, TRequest request,
        CancellationToken stop)
    {
        var message = question.WriteRequest(request);
        return question.ReadReply(await access.Host
            .CallAsync<ControlReply>(done => access.Questions.Send(node, message, done))
            .WaitAsync(stop).ConfigureAwait(false));
    }
}
