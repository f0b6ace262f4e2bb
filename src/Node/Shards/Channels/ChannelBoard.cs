using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Shards.Channels;

/// <summary>Who listens to what on this node. Names are bytes, kept as Latin-1 text. Subscribing takes a lock;
/// publishing reads what never changes.</summary>
public sealed class ChannelBoard
{
    private const int NameOnStackMax = 512;

    /// <summary>A larger message is encoded once, and not for each protocol and each pattern that matches.</summary>
    private const int CopiedBytesMax = 16 << 10;
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, ImmutableArray<ISubscriber>> _plain = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, ImmutableArray<ISubscriber>> _sharded = new(StringComparer.Ordinal);
    private ImmutableDictionary<string, PatternListeners> _patterns =
        ImmutableDictionary.Create<string, PatternListeners>(StringComparer.Ordinal);
    private int _subscriptions;

    /// <summary>Nobody listens to anything.</summary>
    public bool IsEmpty => Volatile.Read(ref _subscriptions) == 0;

    /// <summary>The subscribers of a channel have changed, or those of a pattern if there is no kind.</summary>
    public event Action<ChannelKind?, string>? Changed;

    public int PatternCount => Volatile.Read(ref _patterns).Count;

    public IEnumerable<string> Patterns => Volatile.Read(ref _patterns).Keys;

    public IEnumerable<ISubscriber> Subscribers => _plain.Values.Concat(_sharded.Values)
        .Concat(Volatile.Read(ref _patterns).Values.Select(pattern => pattern.Listeners))
        .SelectMany(listeners => listeners).Distinct();

    public int CountOfPattern(string pattern) =>
        Volatile.Read(ref _patterns).GetValueOrDefault(pattern)?.Listeners.Length ?? 0;

    /// <summary>Names of the channels of a kind that somebody listens to.</summary>
    public ICollection<string> Names(ChannelKind kind) => ListenersOf(kind).Keys;

    public int CountOf(ChannelKind kind, string name) =>
        ListenersOf(kind).TryGetValue(name, out var listeners) ? listeners.Length : 0;

    /// <summary>Once for each name and subscriber.</summary>
    public void Subscribe(ChannelKind kind, string name, ISubscriber subscriber)
    {
        lock (_gate)
        {
            ListenersOf(kind).AddOrUpdate(
                name, static (_, added) => [added], static (_, old, added) => old.Add(added), subscriber);
            _subscriptions++;
        }
        Changed?.Invoke(kind, name);
    }

    public void Unsubscribe(ChannelKind kind, string name, ISubscriber subscriber)
    {
        lock (_gate)
        {
            var left = ListenersOf(kind)[name].Remove(subscriber);
            if (left.IsEmpty)
                ListenersOf(kind).TryRemove(name, out _);
            else
                ListenersOf(kind)[name] = left;
            _subscriptions--;
        }
        Changed?.Invoke(kind, name);
    }

    public void SubscribePattern(string pattern, ISubscriber subscriber)
    {
        lock (_gate)
        {
            var known = _patterns.GetValueOrDefault(pattern)
                ?? new PatternListeners(Encoding.Latin1.GetBytes(pattern), []);
            Volatile.Write(ref _patterns, _patterns.SetItem(
                pattern, known with { Listeners = known.Listeners.Add(subscriber) }));
            _subscriptions++;
        }
        Changed?.Invoke(null, pattern);
    }

    public void UnsubscribePattern(string pattern, ISubscriber subscriber)
    {
        lock (_gate)
        {
            var left = _patterns[pattern].Listeners.Remove(subscriber);
            Volatile.Write(ref _patterns, left.IsEmpty
                ? _patterns.Remove(pattern)
                : _patterns.SetItem(pattern, _patterns[pattern] with { Listeners = left }));
            _subscriptions--;
        }
        Changed?.Invoke(null, pattern);
    }

    /// <summary>How many on this node would get a message.</summary>
    public int Reach(ChannelKind kind, ReadOnlySpan<byte> channel)
    {
        var count = CountOf(kind, Encoding.Latin1.GetString(channel));
        foreach (var (_, pattern) in Volatile.Read(ref _patterns))
            count += kind == ChannelKind.Plain && Glob.IsMatch(pattern.Text, channel) ? pattern.Listeners.Length : 0;
        return count;
    }

    /// <summary>Gives a message to all who listen on this node; returns how many times.</summary>
    public int Publish(ChannelKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        if (IsEmpty)
            return 0;
        var text = channel.Length <= NameOnStackMax ? stackalloc char[channel.Length] : new char[channel.Length];
        Encoding.Latin1.GetChars(channel, text);
        var count = 0;
        byte[]? shared = null;
        if (ListenersOf(kind).GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(text, out var listeners))
        {
            var word = kind == ChannelKind.Sharded ? "smessage"u8 : "message"u8;
            Send(kind, listeners, new Words(word, [], channel, message), ref shared);
            count += listeners.Length;
        }
        if (kind == ChannelKind.Sharded)
            return count;
        foreach (var (_, pattern) in Volatile.Read(ref _patterns))
        {
            if (!Glob.IsMatch(pattern.Text, channel))
                continue;
            Send(kind, pattern.Listeners, new Words("pmessage"u8, pattern.Text, channel, message), ref shared);
            count += pattern.Listeners.Length;
        }
        return count;
    }

    /// <summary>Disconnects the subscribers that a message on this channel would reach, so that they learn of a loss.
    /// Returns how many there were.</summary>
    public int Disconnect(ChannelKind kind, ReadOnlySpan<byte> channel)
    {
        var listeners = ListenersOf(kind).GetValueOrDefault(Encoding.Latin1.GetString(channel), []);
        foreach (var (_, pattern) in Volatile.Read(ref _patterns))
        {
            if (kind != ChannelKind.Sharded && Glob.IsMatch(pattern.Text, channel))
                listeners = listeners.AddRange(pattern.Listeners);
        }
        return listeners.Count(listener => Receives(listener, kind) && listener.TryDisconnect());
    }

    public int DisconnectAll() => Subscribers.Count(listener => listener.TryDisconnect());

    /// <summary>Written once for each version of the protocol, however many listen.</summary>
    private static void Send(
        ChannelKind kind, ImmutableArray<ISubscriber> listeners, in Words words, ref byte[]? shared)
    {
        byte[]? resp2 = null;
        byte[]? resp3 = null;
        var database = KeyEvents.DatabaseOf(words.Channel);
        foreach (var listener in listeners)
        {
            if (!Receives(listener, kind) || (database is { } source && !listener.MayHear(words.Channel, source)))
                continue;
            var head = listener.Protocol >= 3 ? resp3 ??= words.Write(3) : resp2 ??= words.Write(2);
            if (words.IsLarge)
                listener.Push(head, shared ??= words.WriteTail());
            else
                listener.Push(head);
        }
    }

    private static bool Receives(ISubscriber listener, ChannelKind kind) =>
        kind != ChannelKind.RemoteEvent || listener.IsStandalone;

    private ConcurrentDictionary<string, ImmutableArray<ISubscriber>> ListenersOf(ChannelKind kind) =>
        kind == ChannelKind.Sharded ? _sharded : _plain;

    private sealed record PatternListeners(byte[] Text, ImmutableArray<ISubscriber> Listeners);

    private readonly ref struct Words(
        ReadOnlySpan<byte> kind, ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        private readonly ReadOnlySpan<byte> _kind = kind;
        private readonly ReadOnlySpan<byte> _pattern = pattern;
        private readonly ReadOnlySpan<byte> _channel = channel;
        private readonly ReadOnlySpan<byte> _message = message;

        public ReadOnlySpan<byte> Channel => _channel;

        /// <summary>The bytes of the message are not part of <see cref="Write"/>, but of <see cref="WriteTail"/>.
        /// </summary>
        public bool IsLarge => _message.Length > CopiedBytesMax;

        public byte[] WriteTail() => [.. _message, (byte)'\r', (byte)'\n'];

        public byte[] Write(int protocol)
        {
            var isOfPattern = _kind[0] == (byte)'p';
            var writer = new RespWriter(_pattern.Length + _channel.Length + (IsLarge ? 0 : _message.Length) + 96)
            {
                Protocol = protocol,
            };
            writer.WritePushHeader(isOfPattern ? 4 : 3);
            writer.WriteBulk(_kind);
            if (isOfPattern)
                writer.WriteBulk(_pattern);
            writer.WriteBulk(_channel);
            if (IsLarge)
                writer.WriteBulkHeader(_message.Length);
            else
                writer.WriteBulk(_message);
            return writer.Written.ToArray();
        }
    }
}

/// <summary>A connection that listens to channels.</summary>
public interface ISubscriber
{
    /// <summary>RESP version that it is written to in.</summary>
    int Protocol { get; }

    bool IsStandalone => false;

    /// <summary>Whether it may receive the keyspace notifications of a database on a channel. Any thread.</summary>
    bool MayHear(ReadOnlySpan<byte> channel, int database) => true;

    /// <summary>Any thread; never blocks. The bytes are shared and never change. Who does not keep up is closed.
    /// </summary>
    void Push(byte[] message);

    /// <summary>The same for a message in two pieces.</summary>
    void Push(byte[] head, byte[] tail) => Push([.. head, .. tail]);

    /// <summary>Closes the connection. False if it was already closing. Any thread.</summary>
    bool TryDisconnect();
}

/// <summary>Channels of one name are two when their kinds differ. Between nodes: never renumber.</summary>
public enum ChannelKind : byte
{
    /// <summary>Of SUBSCRIBE and PSUBSCRIBE.</summary>
    Plain = 1,

    /// <summary>Of SSUBSCRIBE: belongs to the slot of its name.</summary>
    Sharded = 2,

    /// <summary>Another node's keyspace notification, for plain channels on the standalone port.</summary>
    RemoteEvent = 3,
}
