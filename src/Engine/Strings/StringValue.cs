using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Consecutive bytes of a string. They are either stored, or all zero and then absent from
/// <see cref="Bytes"/>.</summary>
internal readonly ref struct StringRun
{
    public StringRun(ReadOnlySpan<byte> bytes)
    {
        Bytes = bytes;
        Length = bytes.Length;
    }

    public StringRun(int zeros) => Length = zeros;

    public ReadOnlySpan<byte> Bytes { get; }

    public int Length { get; }
}

/// <summary>Reads a string, whether it is plain, which means one record, or a <see cref="PagedString"/>. A key that
/// does not exist is an empty string. It is valid until the command reads another key.
/// <para>A command must read its strings before it changes anything, because it may have to be repeated in the
/// background.</para></summary>
internal readonly ref struct StringValue
{
    /// <summary>A search that ends early does not read the rest of a plain string.</summary>
    private const int PlainRunBytes = 240 << 10;

    /// <summary>No command accepts a longer number.</summary>
    private const int NumberBytesMax = 8 << 10;

    private readonly ReadContext _context;
    private readonly ReadOnlySpan<byte> _key;

    private StringValue(ReadContext context, ReadOnlySpan<byte> key, bool exists)
    {
        _context = context;
        _key = key;
        if (!(Exists = exists))
            return;
        var record = context.Keys.Record;
        (Length, ExpireAtMs) = (record.WholeLength, record.ExpireAtMs);
        if (record.Type == KeyType.String)
            return;
        CommandException.ThrowIf(record.Type != KeyType.PagedString, RespErrorText.WrongType);
        // A command may visit any number of strings.
        context.CloseCollections();
        Paged = new PagedString(context.OpenLastRead(key));
        Length = Paged.Value.Length;
    }

    public bool Exists { get; }

    public int Length { get; }

    public long ExpireAtMs { get; }

    public PagedString? Paged { get; }

    private KeyReader Keys => _context.Keys;

    /// <summary>Fails the command if the key has another type.</summary>
    public static StringValue Open(ReadContext context, ReadOnlySpan<byte> key) =>
        new(context, key, context.Keys.TryRead(key));

    /// <summary>The same for a command that will need all bytes, which saves a second lookup.</summary>
    public static StringValue OpenWhole(ReadContext context, ReadOnlySpan<byte> key) =>
        new(context, key, context.Keys.TryRead(key, ValueRange.All));

    public static StringValue OfLastRead(ReadContext context, ReadOnlySpan<byte> key) =>
        new(context, key, exists: true);

    /// <summary>The result is valid until the command reads another key.</summary>
    public ReadOnlySpan<byte> ReadAll()
    {
        if (Paged is null)
            return Exists ? Keys.ReadRange(_key, ValueRange.All) : [];
        Expect(Length);
        var bytes = _context.StringRoom(Length);
        CopyTo(0, bytes);
        return bytes;
    }

    /// <summary>Returns nothing, which is no number either, if the string is too long to be one.</summary>
    public ReadOnlySpan<byte> ReadNumber() => Length <= NumberBytesMax ? ReadAll() : [];

    /// <summary>Must be called before a command visits that many bytes. Even a sparse string may take long to read,
    /// and its pages have not been fetched from the disk in advance.</summary>
    public void Expect(int bytes)
    {
        if (Paged is not null && Keys.Budget.IsUnguarded
            && (bytes > StoreLimits.QuickValueBytesMax || !((Keyspace)Keys).Store.IsInMemory))
            WorkBudget.Exceed();
    }

    /// <summary>Returns at least one of the bytes from an offset up to an end within the string. They are valid until
    /// the next call.</summary>
    public StringRun RunAt(int offset, int end)
    {
        if (Paged is { } paged)
            return paged.RunAt(offset, end);
        end = Math.Min(end, offset - (offset % PlainRunBytes) + PlainRunBytes);
        Keys.Budget.Charge(end - offset);
        return new StringRun(Keys.ReadRange(_key, new ValueRange(offset, end)));
    }

    /// <summary>There are zeros beyond the end of the string.</summary>
    public void CopyTo(int offset, scoped Span<byte> into)
    {
        Expect(into.Length);
        for (var end = Math.Min(Length, offset + into.Length); offset < end;)
        {
            var run = RunAt(offset, end);
            Keys.Budget.Charge(run.Length - run.Bytes.Length);
            run.Bytes.CopyTo(into);
            into[run.Bytes.Length..run.Length].Clear();
            into = into[run.Length..];
            offset += run.Length;
        }
        into.Clear();
    }

    public byte ByteAt(int offset)
    {
        Span<byte> one = stackalloc byte[1];
        CopyTo(offset, one);
        return one[0];
    }

    /// <summary>Replies with the string, or with null if the key does not exist.</summary>
    public void Reply()
    {
        if (!Exists)
            _context.Reply.WriteNull();
        else if (Paged is null)
            _context.Reply.WriteBulk(ReadAll());
        else
            Reply(0, Length);
    }

    public void Reply(int offset, int length)
    {
        var reply = _context.Reply;
        Expect(length);
        if (Paged is not null)
            _context.CheckMemory(length);
        if (Keys.Budget.IsLimited && length > StoreLimits.QuickValueBytesMax)
            WorkBudget.Exceed();
        reply.WriteBulkHeader(length);
        if (reply.HasRoom(length))
            CopyTo(offset, reply.GetSpan(length)[..length]);
        reply.Advance(length);
        reply.WriteRaw("\r\n"u8);
    }
}
