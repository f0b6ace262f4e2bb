using System.Buffers;
using System.Runtime.InteropServices;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Notes the captured keys that a command of the log is about to change, and puts one change for each into the
/// outboxes when the command has succeeded. A transaction or a script is one command. The hooks of the
/// <see cref="WriteBuffer"/> would not do, because each replica merges writes there in its own way.</summary>
internal sealed class ChangeCapture : IEqualityComparer<int>
{
    private const int KeptNotesMax = 1024;

    private readonly ShardContext _context;
    private readonly RecordBuffer _before = new();
    private readonly ChangeFields _fields;
    private ArrayBufferWriter<byte> _keys = new();
    private List<Note> _notes = [];

    /// <summary>The places of the notes, compared by their keys.</summary>
    private HashSet<int> _distinct;

    public ChangeCapture(ShardContext context) =>
        (_context, _fields, _distinct) = (context, new ChangeFields(context), new HashSet<int>(this));

    public Outboxes Outboxes => _context.Outboxes!;

    /// <summary>Is set while a write changes nothing that a consumer could want to know.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Must be called before a key's record is written or deleted.</summary>
    public void BeforeChange(int database, ReadOnlySpan<byte> key, bool isEviction = false)
    {
        Outboxes.Destinations.BeforeChange(database, key);
        var slot = HashSlot.Of(key);
        if (IsPaused || !Outboxes.AnyCaptures(database, slot, key))
            return;
        _notes.Add(new Note(database, slot, _keys.WrittenCount, key.Length) { IsEviction = isEviction });
        key.CopyTo(_keys.GetSpan(key.Length));
        _keys.Advance(key.Length);
        if (_notes.Count == 2)
            _distinct.Add(0);
        if (_notes.Count > 1 && !_distinct.Add(_notes.Count - 1))
        {
            _notes.RemoveAt(_notes.Count - 1);
            return;
        }
        if (!TryRead(database, key, _before))
            return;
        var hasExpired = _before.ExpireAtMs != 0 && _before.ExpireAtMs <= _context.NowMs;
        _notes[^1] = _notes[^1] with { Existed = !hasExpired, HasExpired = hasExpired };
        _before.Release();
    }

    /// <param name="isKept">False if the command was rolled back, and will be repeated.</param>
    public void EndCommand(bool isKept)
    {
        Outboxes.Destinations.UndoSwaps(_context.Keys);
        if (_notes.Count == 0)
            return;
        foreach (ref readonly var note in isKept ? CollectionsMarshal.AsSpan(_notes) : [])
            Emit(note, KeyOf(note));
        if (_notes.Count > KeptNotesMax || _keys.Capacity > RespArguments.KeptBytesMax)
            (_notes, _keys, _distinct) = ([], new(), new(this));
        _notes.Clear();
        _keys.ResetWrittenCount();
        _distinct.Clear();
    }

    bool IEqualityComparer<int>.Equals(int x, int y) =>
        _notes[x].Database == _notes[y].Database && KeyOf(_notes[x]).SequenceEqual(KeyOf(_notes[y]));

    int IEqualityComparer<int>.GetHashCode(int obj)
    {
        var hash = default(HashCode);
        hash.AddBytes(KeyOf(_notes[obj]));
        return hash.ToHashCode();
    }

    private ReadOnlySpan<byte> KeyOf(in Note note) => _keys.WrittenSpan.Slice(note.Start, note.Length);

    /// <summary>A collection that a restore is still writing does not count as a key.</summary>
    private bool TryRead(int database, ReadOnlySpan<byte> key, RecordBuffer into) =>
        _context.Keys.Buffer.TryReadHead(Databases.KeysOf(database), key, into) && into.Type != KeyType.Unfinished;

    private void Emit(in Note note, ReadOnlySpan<byte> key)
    {
        if (note.HasExpired)
        {
            _fields.BeginDeletion("expired"u8, note.Database, key);
            Add(note, key);
        }
        if (TryRead(note.Database, key, _context.Keys.Record))
            _fields.BeginWrite(note.Database, key);
        else if (note.Existed)
            _fields.BeginDeletion(note.IsEviction ? "evicted"u8 : "del"u8, note.Database, key);
        else
            return;
        Add(note, key);
    }

    private void Add(in Note note, ReadOnlySpan<byte> key)
    {
        foreach (var outbox in Outboxes.All)
        {
            if (outbox.Captures(note.Database, note.Slot, key))
                Outboxes.Add(outbox, note.Slot, outbox.Definition.HasValues ? _fields.WithValue(key) : _fields.Plain);
        }
    }

    private readonly record struct Note(int Database, int Slot, int Start, int Length)
    {
        public bool Existed { get; init; }

        /// <summary>Its record was still there, so no change has announced the expiry yet.</summary>
        public bool HasExpired { get; init; }

        public bool IsEviction { get; init; }
    }
}
