using System.Buffers.Binary;
using System.Text;
using ShardStore.Cli.Backup;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>The items of an RDB file other than keys, with Redis's numbers.</summary>
internal enum RdbOpcode : byte
{
    /// <summary>Redis uses this number for <see cref="KeyMetadata"/>.</summary>
    ValkeySlotImport = 243,
    SlotSizes = 244,
    Function = 245,
    ModuleState = 247,
    IdleTime = 248,
    Frequency = 249,
    Property = 250,
    DatabaseSizes = 251,
    ExpiryMs = 252,
    ExpirySeconds = 253,
    Database = 254,
    End = 255,
}

/// <summary>Reads an RDB file of Redis or Valkey. Only a window of the file is in memory, which grows to the size of
/// the largest value. Malformed input throws a <see cref="BackupException"/>.</summary>
internal sealed class RdbFile(Stream file, string name) : IDisposable
{
    private const int HeaderBytes = 9;
    private const int FirstVersionWithChecksum = 5;

    /// <summary>Those of Redis 8.8 and Valkey 9.1. A newer file can be read unless it uses what is new.</summary>
    private const int RedisVersionMax = 14;
    private const int ValkeyVersionMax = 80;

    /// <summary>Windows of this size are young objects, whose memory is reused at once.</summary>
    private const int WindowBytes = 256 << 10;

    private static readonly RdbVisitor s_skip = new();

    private readonly bool[] _isBeingMigrated = new bool[HashSlot.Count];
    private bool _hasMigration;
    private bool _isValkey;
    private int _version;
    private string? _requiredMetadata;
    private ReadOnlyMemory<byte> _window;
    private long _windowEnd;
    private ulong _database;
    private long _expireAtMs;

    public string Name => name;

    /// <summary>Without the mark that may follow the content.</summary>
    public long Length { get; } = RdbEnvelope.ContentLengthOf(file);

    /// <summary>The offset after the last record that was returned.</summary>
    public long Position => _windowEnd - _window.Length;

    /// <summary>This and the next two are complete after <see cref="Records"/>.</summary>
    public List<byte[]> Libraries { get; } = [];

    /// <summary>The modules that have stored something outside of keys.</summary>
    public HashSet<string> Modules { get; } = [];

    /// <summary>The database that is selected at the start of the replication stream.</summary>
    public ulong StreamDatabase { get; private set; }

    public static RdbFile Open(string path) => Directory.Exists(path) && RdbEnvelope.HoldsAppendOnlyFiles(path)
        ? throw new BackupException($"{path}: {RdbEnvelope.AppendOnlyProblem}")
        : !File.Exists(path)
        ? throw new BackupException($"{path}: no such file; give an RDB file, or a URL such as redis://127.0.0.1:6379")
        : File.OpenRead(path) is { CanSeek: true } file ? new RdbFile(file, path)
        : throw new BackupException($"{path}: is a pipe, but it must be read twice; save it to a file first");

    /// <summary>The CRC-64 of the first bytes of a file.</summary>
    public static ulong ChecksumOf(Stream file, long length)
    {
        var (buffer, sum) = (new byte[64 << 10], 0UL);
        for (file.Position = 0; file.Position < length;)
        {
            var part = buffer.AsSpan(0, (int)Math.Min(buffer.Length, length - file.Position));
            file.ReadExactly(part);
            sum = DumpFormat.Checksum(part, sum);
        }
        return sum;
    }

    /// <summary>Verifies the header and the checksum, and returns the latter.</summary>
    public ulong Verify()
    {
        if (ReadVersion() < FirstVersionWithChecksum)
            return ChecksumOf(file, Length);
        Span<byte> tail = stackalloc byte[1 + sizeof(ulong)];
        file.Position = Length - tail.Length;
        file.ReadExactly(tail);
        if (tail[0] != (byte)RdbOpcode.End)
            throw Invalid($"the file is truncated; it ends after {Length} bytes without an end marker");
        var stored = BinaryPrimitives.ReadUInt64LittleEndian(tail[1..]);
        var actual = ChecksumOf(file, Length - sizeof(ulong));
        // Redis writes 0 if rdbchecksum is off.
        return stored == 0 || stored == actual ? actual
            : throw Invalid($"the file is corrupt; its checksum is {actual:x16} instead of {stored:x16}");
    }

    public IEnumerable<RdbRecord> Records()
    {
        var tailBytes = ReadVersion() < FirstVersionWithChecksum ? 1 : 1 + sizeof(ulong);
        (file.Position, _window, _database, _expireAtMs) = (HeaderBytes, default, 0, 0);
        (_hasMigration, _requiredMetadata, _windowEnd) = (false, null, HeaderBytes);
        Libraries.Clear();
        while (_window.Span is not [(byte)RdbOpcode.End, ..])
        {
            if (TryReadItem() is { } record)
                yield return record;
        }
        if (Length - Position != tailBytes)
            throw Invalid($"the file is corrupt; it has an end marker at offset {Position} of {Length}");
    }

    public void Dispose() => file.Dispose();

    private static ulong SkipModule(ref RdbReader reader)
    {
        var id = reader.ReadLength();
        RdbModules.SkipValues(ref reader);
        return id;
    }

    private int ReadVersion()
    {
        Span<byte> start = stackalloc byte[RdbEnvelope.StartBytes];
        file.Position = 0;
        start = start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)];
        var header = start[..Math.Min(start.Length, HeaderBytes)];
        _isValkey = header.StartsWith("VALKEY"u8);
        var digits = header.StartsWith("REDIS"u8) ? header[5..] : _isValkey ? header[6..] : [];
        if (header.Length < HeaderBytes || !int.TryParse(digits, out _version))
            throw Invalid(RdbEnvelope.DescribeOther(start));
        return RdbEnvelope.IsAppendOnly(start[HeaderBytes..]) ? throw Invalid(RdbEnvelope.AppendOnlyProblem) : _version;
    }

    /// <summary>The length of an item is not known in advance, so one that fails is read again with a larger window.
    /// </summary>
    private RdbRecord? TryReadItem()
    {
        var reader = new RdbReader(_window.Span, RdbRecord.StringBytesMax);
        try
        {
            var code = reader.ReadByte();
            var record = TryReadOpcode((RdbOpcode)code, ref reader) ? null : ReadRecord((RdbType)code, ref reader);
            _window = _window[^reader.Rest.Length..];
            return record;
        }
        catch (CommandException failure)
        {
            var more = Math.Min(file.Length - file.Position, Math.Max(WindowBytes, _window.Length));
            if (more == 0)
                throw Invalid($"the file is corrupt or truncated at offset {Position} ({failure.Message})");
            if (_window.Length == Array.MaxLength)
                throw Invalid($"the value at offset {Position} is corrupt or larger than 2 GiB");
            var larger = GC.AllocateUninitializedArray<byte>((int)Math.Min(Array.MaxLength, _window.Length + more));
            _window.CopyTo(larger);
            file.ReadExactly(larger.AsSpan(_window.Length));
            (_window, _windowEnd) = (larger, file.Position);
            return null;
        }
    }

    private RdbRecord ReadRecord(RdbType type, ref RdbReader reader)
    {
        var text = reader.ReadString();
        var key = _window.Span.Overlaps(text, out var at) ? _window.Slice(at, text.Length) : text.ToArray();
        var left = reader.Rest.Length;
        if (type != RdbType.String && !Enum.IsDefined(type))
        {
            throw Invalid($"the key '{RespErrorText.Show(key.Span)}' at offset {Position} has the RDB type "
                + $"{(byte)type}, which cannot be read or skipped; delete the keys of that type in the source");
        }
        if (type == RdbType.Module)
            SkipModule(ref reader);
        else
            new RdbValueParser(type, s_skip).Read(ref reader);
        var value = _window[^left..^reader.Rest.Length];
        var record = new RdbRecord(key, type, value, _expireAtMs)
        {
            Database = _database,
            RequiredMetadata = _requiredMetadata,
            IsBeingMigrated = _hasMigration && _isBeingMigrated[HashSlot.Of(key.Span)],
        };
        (_expireAtMs, _requiredMetadata) = (0, null);
        return record;
    }

    /// <summary>The name of a migration into this server, and its ranges of slots. The file has the keys that had
    /// arrived so far.</summary>
    private void ReadSlotImport(ref RdbReader reader)
    {
        reader.ReadString();
        for (var ranges = reader.ReadLength(); ranges > 0; ranges--)
        {
            var (first, last) = (reader.ReadLength(), reader.ReadLength());
            RdbReader.Require(first <= last && last < HashSlot.Count);
            _isBeingMigrated.AsSpan((int)first..((int)last + 1)).Fill(_hasMigration = true);
        }
    }

    private bool TryReadOpcode(RdbOpcode opcode, ref RdbReader reader)
    {
        switch (opcode)
        {
            case RdbOpcode.ValkeySlotImport when _isValkey:
                ReadSlotImport(ref reader);
                break;
            case (RdbOpcode)KeyMetadata.Opcode:
                _requiredMetadata = KeyMetadata.Skip(ref reader);
                break;
            case RdbOpcode.Database:
                _database = reader.ReadLength();
                break;
            case RdbOpcode.ExpiryMs or RdbOpcode.ExpirySeconds:
                _expireAtMs = Math.Max(
                    1, opcode == RdbOpcode.ExpiryMs ? reader.ReadInteger(8) : 1000 * reader.ReadInteger(4));
                break;
            case RdbOpcode.Function:
                Libraries.Add(reader.ReadString().ToArray());
                break;
            case RdbOpcode.ModuleState:
                Modules.Add(RdbModules.NameOf(SkipModule(ref reader)));
                break;
            case RdbOpcode.Property:
                var property = Encoding.Latin1.GetString(reader.ReadString());
                if (ulong.TryParse(reader.ReadString(), out var number) && property == "repl-stream-db")
                    StreamDatabase = number;
                break;
            case RdbOpcode.Frequency:
                reader.ReadByte();
                break;
            case RdbOpcode.IdleTime:
                reader.ReadLength();
                break;
            case RdbOpcode.DatabaseSizes or RdbOpcode.SlotSizes:
                for (var left = opcode == RdbOpcode.SlotSizes ? 3 : 2; left > 0; left--)
                    reader.ReadLength();
                break;
            default:
                return false;
        }
        return true;
    }

    private BackupException Invalid(string problem)
    {
        var known = _isValkey ? ValkeyVersionMax : RedisVersionMax;
        return new($"{name}: {problem}" + (_version <= known ? ""
            : $"; the file has RDB version {_version}, and the newest version that can be read completely is {known}"));
    }
}
