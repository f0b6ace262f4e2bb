using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Asks and answers questions from any thread, and encodes and decodes them off the loop.</summary>
internal static class AsyncQuestions
{
    /// <summary>Must be called before the node's loops start.</summary>
    public static void ServeAsync<TRequest, TReply>(
        this MetadataAccess access, Question<TRequest, TReply> question, Func<TRequest, Task<TReply>> answer)
    {
        access.Questions.Handle(question.Kind, (request, done) => _ = Task.Run(async () =>
        {
            var reply = await ReplyAsync(request);
            access.Host.Post(() => done(reply));
        }));

        async Task<ControlReply> ReplyAsync(ControlRequest request)
        {
            try
            {
                return question.WriteReply(await answer(question.ReadRequest(request)));
            }
            // The caller reports the failure to the operator.
            catch (Exception failure)
            {
                return ControlReply.Failure(failure.Message);
            }
        }
    }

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
