using System.Collections.Immutable;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Replication;

/// <summary>Deals with requests for a shard that a split or merge has replaced. One with keys is forwarded within the
/// node. One for the whole shard gets an internal error that lists the successors, which its sender then asks.
/// </summary>
public static class ReplacedShards
{
    private const string Error = "REPLACED ";

    public static string ErrorFor(IEnumerable<ShardRange> successors) =>
        Error + string.Join(' ', successors.Select(range => $"{range.Id}:{range.FirstSlot}:{range.LastSlot}"));

    /// <summary>Empty for any other reply.</summary>
    public static ImmutableArray<ShardRange> SuccessorsIn(ReadOnlySpan<byte> reply) => !reply.StartsWith("-REPLACED "u8)
        ? []
        :
        [
            .. Encoding.ASCII.GetString(reply[(1 + Error.Length)..^2]).Split(' ')
                .Select(range => Array.ConvertAll(range.Split(':'), int.Parse))
                .Select(numbers => new ShardRange(numbers[0], numbers[1], numbers[2])),
        ];

    internal static void Forward(ReplicaHost host, ClientRequest request, ImmutableArray<ShardRange> successors)
    {
        if (Reassign(request, successors) is { } error)
        {
            request.Fail(error);
            return;
        }
        var other = host.HostOf(request.ShardId);
        host.Tell(other, () => other.Requests.Accept(request));
    }

    /// <summary>Addresses the request to the successor that has all of its keys, or returns the error.</summary>
    internal static string? Reassign(ClientRequest request, IEnumerable<ShardRange> successors)
    {
        if (request.Slot < 0 && request.Spec.Name != ExecCommand.Name)
            return ErrorFor(successors);
        foreach (var range in successors)
        {
            if (!range.Holds(Math.Max(0, request.Slot)) || !ShardCommands.StaysIn(range, request.Arguments.List))
                continue;
            request.ShardId = range.Id;
            request.Script?.Range = range;
            return null;
        }
        return RespErrorText.CrossSlot;
    }
}
