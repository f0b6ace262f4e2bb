using System.Buffers.Text;
using ShardStore.Engine;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.FanOuts;

/// <summary>Answers a client's request from several internal ones, its parts. A subclass says how the request is
/// divided and how the replies are merged. Owned by the connection's loop.</summary>
internal abstract class FanOut(ConnectionSession session, ClientRequest parent) : IRequestOwner
{
    private readonly List<ClientRequest> _created = [];
    private int _open = 1;

    public List<ClientRequest> Parts { get; } = [];

    public bool IsGone => parent.IsAbandoned;

    public ReplyBudget? ReplyBudget => parent.Reply.Budget;

    protected ConnectionSession Session => session;

    protected ClientRequest Parent => parent;

    /// <summary>Reads the number that follows the type byte at <paramref name="at"/>, and skips its line.</summary>
    public static long ReadNumber(ReadOnlySpan<byte> reply, ref int at)
    {
        if (!Utf8Parser.TryParse(reply[(at + 1)..], out long value, out var used))
            throw new InvalidDataException($"A shard's reply has no number at byte {at + 1}.");
        at += 1 + used + 2;
        return value;
    }

    /// <summary>Adds up the integers, or the lengths of the arrays, that the parts have returned.</summary>
    public long Sum() => Parts.Sum(static part =>
    {
        var at = 0;
        return ReadNumber(part.Reply.Written, ref at);
    });

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        // The standalone port completes a part on this loop, and its replacements must take its place during the call.
        if (session.IsStandalone)
            EndPart(request);
        else
            session.Loop.Post(new Completion(this, request));
    }

    protected ClientRequest AddPart(CommandSpec spec, ArgumentList arguments)
    {
        var part = parent.NewPart(this, spec, arguments);
        _created.Add(part);
        Parts.Add(part);
        _open++;
        return part;
    }

    /// <summary>Must be called once after the first parts have been submitted.</summary>
    protected void Continue()
    {
        if (--_open > 0)
            return;
        try
        {
            if (FindFailure() is { } failed)
                parent.TakeResultOf(failed);
            else
                Merge(parent.Reply);
        }
        catch (Exception failure)
        {
            // Outside the dispatch of a command, an exception would stop the node.
            (parent.Failure, parent.Outcome) = (failure, CommandExecutor.ErrorFor(failure));
        }
        parent.CausedUnits = (int)Math.Min(_created.Sum(static part => (long)part.CausedUnits), int.MaxValue);
        _created.ForEach(static part => part.Reply.Clear());
        parent.Complete();
    }

    /// <summary>Returns false to drop a complete part, usually after submitting others in its place.</summary>
    protected abstract bool Keeps(ClientRequest part);

    protected virtual ClientRequest? FindFailure() => Parts.Find(static part => part.IsError);

    protected abstract void Merge(RespWriter reply);

    private void EndPart(ClientRequest part)
    {
        if (!Keeps(part))
            Parts.Remove(part);
        Continue();
    }

    private sealed class Completion(FanOut fanOut, ClientRequest part) : ILoopItem
    {
        public void Run() => fanOut.EndPart(part);
    }
}
