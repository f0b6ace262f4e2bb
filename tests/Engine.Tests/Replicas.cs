using System.Buffers;
using System.Text;
using ShardStore.Resp;
using ShardStore.Tests.Fakes;

namespace ShardStore.Engine.Tests;

/// <summary>Two replicas of one shard at a time the test sets: the first leads.</summary>
internal sealed class Replicas
{
    private readonly ArrayBufferWriter<byte> _entry = new();
    private ulong _index;

    public ShardStateMachine Leader { get; } = new(new DictionaryStore()) { Pages = new PageCache() };
    public ShardStateMachine Follower { get; private set; } = new(new DictionaryStore());
    public long NowMs { get; set; } = 1_000_000;
    public ulong Index => _index;

    /// <summary>Asked by the leader after each command of an entry; true: it goes on in another call.</summary>
    public Func<bool>? IsOutOfTime { get; set; } = () => false;

    public static Invocation Request(string line, int protocol = 2)
    {
        var request = new Invocation { Level = CommandLevel.Current, Reply = { Protocol = protocol } };
        ReadOnlySpan<byte> input = Encoding.Latin1.GetBytes(line + "\n");
        Assert.Equal(RespReadResult.Request, new RespRequestReader().Read(ref input, request.Arguments));
        request.Spec = ShardCommands.Table.Resolve(request.Arguments.List)!;
        request.IsWrite = request.Spec.IsWrite;
        return request;
    }

    /// <summary>All lines in one entry; the raw replies.</summary>
    public string[] Write(params string[] lines) => Write(lines.Select(line => Request(line)).ToList());

    public string[] Write(List<Invocation> requests)
    {
        _entry.ResetWrittenCount();
        ShardStateMachine.Encode(requests, Leader.TimeAt(NowMs), _entry);
        Apply(requests);
        return [.. requests.Select(Text)];
    }

    /// <summary>Puts a command, which may be a read, into an entry of its own at a command level.</summary>
    public string WriteAt(int level, string line)
    {
        var request = Request(line);
        (request.Level, request.IsWrite) = (level, true);
        return Write([request])[0];
    }

    public string Read(string line) => Read(line, out _);

    public string Read(string line, out bool stands)
    {
        var request = Request(line);
        stands = Leader.Read(request, NowMs);
        return Text(request);
    }

    public bool Expire(int keysMax = 100)
    {
        _entry.ResetWrittenCount();
        if (!Leader.TryEncodeExpiry(NowMs, keysMax, _entry))
            return false;
        Apply(waiting: null);
        return true;
    }

    public void Apply(byte[] entry)
    {
        _entry.ResetWrittenCount();
        _entry.Write(entry);
        Apply(waiting: null);
    }

    public void RestartFollower() => Follower = new(Follower.Store, Follower.ClockMs);

    public bool AreEqual => Leader.ClockMs == Follower.ClockMs
        && Leader.Store.ContentHash == Follower.Store.ContentHash;

    private void Apply(List<Invocation>? waiting)
    {
        _index++;
        while (!Leader.Apply(_index, _entry.WrittenSpan, waiting, IsOutOfTime))
        {
        }
        Follower.Apply(_index, _entry.WrittenSpan, null);
    }

    private static string Text(Invocation request) => Encoding.Latin1.GetString(request.Reply.Written).TrimEnd();
}
