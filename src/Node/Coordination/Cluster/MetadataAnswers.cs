using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Answers the questions about this node's metadata.</summary>
internal static class MetadataAnswers
{
    public static void Serve(QuestionExchange questions, MetaGroup meta)
    {
        questions.Serve(NodeQuestions.UsersVersion, _ => meta.State.Users?.Version ?? 0);
        questions.Serve(NodeQuestions.ScriptsVersion, _ => meta.State.Scripts.Version);
        questions.Serve(NodeQuestions.ParametersVersion, _ => meta.State.Cluster?.ParametersVersion ?? 0);
        questions.Serve(NodeQuestions.ForwardedUser, use => ForwardingTicket.Redeem(use.Ticket, use.Request));
        questions.Serve(NodeQuestions.Propose, (command, done) =>
        {
            if (command is null || !meta.IsLeader)
                done(new Refusal("this node does not lead the metadata group"));
            else
                meta.Propose(command, result => done(result));
        });
    }
}
