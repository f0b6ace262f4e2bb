using System.Buffers;
using System.Buffers.Text;
using System.Text;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Builds the fields of one change after the other, in the form in which a stream stores them.</summary>
internal sealed class ChangeFields(ShardContext context)
{
    private const int ValueBytesMax = 64 << 10;

    /// <summary>A collection whose pages take more is not read, whatever its elements add up to.</summary>
    private const int StoredBytesMax = 4 * ValueBytesMax;

    private static readonly byte[][] s_typeNames =
        [.. Enum.GetValues<KeyType>().Select(type => Encoding.ASCII.GetBytes(type.Name))];

    private readonly ArrayBufferWriter<byte> _fields = new();
    private readonly RespArguments _read = new();
    private readonly RespWriter _reply = new();
    private int _plainBytes;
    private int _database;
    private bool _lacksValue;

    public ReadOnlySpan<byte> Plain => _fields.WrittenSpan[.._plainBytes];

    public static void Add(IBufferWriter<byte> into, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        into.Bytes(name);
        into.Bytes(value);
    }

    public static void Add(IBufferWriter<byte> into, ReadOnlySpan<byte> name, long value)
    {
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(value, digits, out var length);
        Add(into, name, digits[..length]);
    }

    public void BeginDeletion(ReadOnlySpan<byte> operation, int database, ReadOnlySpan<byte> key)
    {
        Begin(operation, database, key);
        End("none"u8, context.Keys.Version, expireAtMs: 0);
        _lacksValue = false;
    }

    /// <summary>The key's record must have been read last.</summary>
    public void BeginWrite(int database, ReadOnlySpan<byte> key)
    {
        var record = context.Keys.Record;
        Begin("write"u8, database, key);
        End(s_typeNames[(int)record.Type], RecordTag.VersionOf(record.Sequence), record.ExpireAtMs);
        _lacksValue = true;
    }

    /// <summary>Every replica must build the same bytes, whatever level and limits the last command had.</summary>
    public ReadOnlySpan<byte> WithValue(ReadOnlySpan<byte> key)
    {
        if (!_lacksValue)
            return _fields.WrittenSpan;
        _lacksValue = false;
        var before = (context.Reply, context.Level, context.MemoryBytesMax);
        (context.Reply, context.Level, context.MemoryBytesMax) = (_reply, Features.ChangeStreams.Level, 0);
        using var selection = context.Keys.Select(_database);
        AddValue(key, context.Keys.Record);
        context.EndCommand();
        _reply.Clear();
        (context.Reply, context.Level, context.MemoryBytesMax) = before;
        return _fields.WrittenSpan;
    }

    private static ReadOnlySpan<byte> TakeBulk(scoped ref ReadOnlySpan<byte> reply)
    {
        var lineEnd = reply.IndexOf((byte)'\r');
        var bulk = reply.Slice(lineEnd + 2, (int)Token.Integer(reply[1..lineEnd]));
        reply = reply[(lineEnd + bulk.Length + 4)..];
        return bulk;
    }

    private void Begin(ReadOnlySpan<byte> operation, int database, ReadOnlySpan<byte> key)
    {
        _fields.ResetWrittenCount();
        Add(_fields, "op"u8, operation);
        Add(_fields, "db"u8, _database = database);
        Add(_fields, "key"u8, key);
    }

    private void End(ReadOnlySpan<byte> type, ulong version, long expireAtMs)
    {
        Add(_fields, "type"u8, type);
        Add(_fields, "version"u8, (long)version);
        Add(_fields, "expires"u8, expireAtMs);
        _plainBytes = _fields.WrittenCount;
    }

    private void AddValue(ReadOnlySpan<byte> key, RecordBuffer record)
    {
        if (record.IsString)
        {
            if (StringValue.OfLastRead(context, key) is { Length: <= ValueBytesMax } value)
                Add(_fields, "value"u8, value.ReadAll());
        }
        else if (record is { Type: KeyType.Hash, StoredBytes: <= StoredBytesMax })
        {
            AddHash(Read("hgetall"u8, key));
        }
        else if (record is { Type: KeyType.Json, StoredBytes: <= StoredBytesMax }
            && Read("json.get"u8, key) is [(byte)'$', not (byte)'-', ..] reply
            && TakeBulk(ref reply) is { Length: <= ValueBytesMax } text)
        {
            Add(_fields, "value"u8, text);
        }
    }

    /// <summary>A prefix keeps the hash's fields apart from those of the change, and leaves binary names intact.
    /// </summary>
    private void AddHash(ReadOnlySpan<byte> reply)
    {
        var (pairs, bytes) = (reply.IndexOf((byte)'\n') + 1, 0);
        for (var rest = reply[pairs..]; !rest.IsEmpty;)
            bytes += TakeBulk(ref rest).Length;
        for (var rest = reply[pairs..]; !rest.IsEmpty && bytes <= ValueBytesMax;)
        {
            var name = TakeBulk(ref rest);
            _fields.Number("field:"u8.Length + name.Length);
            _fields.Write("field:"u8);
            _fields.Write(name);
            _fields.Bytes(TakeBulk(ref rest));
        }
    }

    private ReadOnlySpan<byte> Read(ReadOnlySpan<byte> command, ReadOnlySpan<byte> key)
    {
        _read.Clear();
        _read.Add(command);
        _read.Add(key);
        ShardCommands.Table.Find(command)!.OnKeys!(context, _read.List);
        return _reply.Written;
    }
}
