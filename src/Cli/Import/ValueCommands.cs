using System.Globalization;
using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>Generates the commands that build a value which is too large for one RESTORE.</summary>
internal sealed class ValueCommands(KvBytes key, KeyType type) : RdbVisitor
{
    private const int StringPartBytes = 8 << 20;
    private const int ElementWordsMax = 4096;

    private readonly List<KvBytes[]> _commands = [["DEL", key]];
    private readonly List<KvBytes[]> _fieldExpiries = [];
    private readonly List<KvBytes> _elements = [];
    private readonly List<(StreamId, KvBytes[])> _entries = [];
    private int _elementBytes;
    private long _filterCursor = 1;

    public static IEnumerable<KvBytes[]> Of(RdbRecord record)
    {
        var builder = record.Visit(new ValueCommands(record.Key, record.KeyType));
        builder.EndCommand();
        var commands = record.KeyType == KeyType.Stream
            ? new StreamRebuild(record.Key, record.Visit(new StreamState())).Commands(builder._entries)
            : CommandScripts.Together(record.Key, builder._commands.Concat(builder._fieldExpiries));
        return record.ExpireAtMs == 0 ? commands : commands.Append(["PEXPIREAT", record.Key, $"{record.ExpireAtMs}"]);
    }

    public override void OnString(ReadOnlySpan<byte> value)
    {
        for (var at = 0; at < value.Length; at += StringPartBytes)
            _commands.Add(["APPEND", key, value[at..Math.Min(value.Length, at + StringPartBytes)].ToArray()]);
    }

    public override void OnJson(ReadOnlySpan<byte> text) =>
        _commands.Add(["JSON.SET", key, "$", RdbModules.Normalize(text).ToArray()]);

    public override void OnFilter(ReadOnlySpan<byte> header) =>
        _commands.Add(["BF.LOADCHUNK", key, "1", header.ToArray()]);

    public override void OnFilterBits(int layer, ReadOnlySpan<byte> bits)
    {
        for (var at = 0; at < bits.Length; at += StoredCollection.PageBytes)
        {
            var chunk = bits.Slice(at, Math.Min(bits.Length - at, StoredCollection.PageBytes));
            _commands.Add(["BF.LOADCHUNK", key, $"{_filterCursor += chunk.Length}", chunk.ToArray()]);
        }
    }

    public override void OnElement(ReadOnlySpan<byte> element) => Add(element.ToArray());

    public override void OnField(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expireAtMs)
    {
        Add(name.ToArray(), value.ToArray());
        if (expireAtMs != 0)
            _fieldExpiries.Add(["HPEXPIREAT", key, $"{expireAtMs}", "FIELDS", "1", name.ToArray()]);
    }

    public override void OnScored(ReadOnlySpan<byte> member, double score) => Add(
        double.IsFinite(score) ? score.ToString("R", CultureInfo.InvariantCulture) : score > 0 ? "inf" : "-inf",
        member.ToArray());

    public override void OnEntry(StreamId id, ArgumentList fields, bool isDeleted)
    {
        if (!isDeleted)
            _entries.Add((id, [.. ReplicatedCommand.WordsOf(fields)]));
    }

    private void Add(params ReadOnlySpan<KvBytes> words)
    {
        var bytes = words[0].Length + (words.Length > 1 ? words[1].Length : 0);
        // An element near the size limit needs a command of its own.
        if (bytes >= StoredCollection.PageBytes)
            EndCommand();
        _elements.AddRange(words);
        _elementBytes += bytes;
        if (_elementBytes >= StoredCollection.PageBytes || _elements.Count >= ElementWordsMax)
            EndCommand();
    }

    private void EndCommand()
    {
        var name = type switch { KeyType.List => "RPUSH", KeyType.Set => "SADD", KeyType.Hash => "HSET", _ => "ZADD" };
        if (_elements.Count > 0)
            _commands.Add([name, key, .. _elements]);
        _elements.Clear();
        _elementBytes = 0;
    }
}
