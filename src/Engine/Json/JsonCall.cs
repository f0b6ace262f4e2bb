using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>What one JSON command works with: its document, path, matches and parsed arguments. Each thread reuses one
/// instance, so that a command does not allocate.</summary>
internal sealed class JsonCall : IDisposable
{
    public const string WrongType = "WRONGTYPE Existing key has wrong Redis type";
    public const string NoKey = "ERR could not perform this operation on a key that doesn't exist";

    /// <summary>The work of parsing a byte, in the units of <see cref="WorkBudget"/>.</summary>
    private const int ParseWork = 4;

    [ThreadStatic]
    private static JsonCall? t_instance;

    private readonly JsonQuery _query;
    private readonly TextBuffer _input = new();
    private int _inputDepth;
    private long _outputBytes;

    private JsonCall() => (Cursor, _query) = (new JsonCursor(Tree), new JsonQuery(Tree, Path, Matches));

    public ReadContext Context { get; private set; } = null!;

    public RespWriter Reply => Context.Reply;

    public JsonTree Tree { get; } = new();

    public JsonPath Path { get; } = new();

    public JsonMatches Matches { get; } = new();

    public JsonCursor Cursor { get; }

    /// <summary>The values that were parsed last, separated by commas.</summary>
    public JsonItem Input => new(_input.From(0));

    private TextBuffer Room { get; } = new();

    public static JsonCall Begin(ReadContext context)
    {
        var call = t_instance ??= new JsonCall();
        (call.Context, call._outputBytes) = (context, 0);
        return call;
    }

    /// <summary>Parses the path at an index, which defaults to the root.</summary>
    public static JsonCall Begin(ReadContext context, ArgumentList arguments, int pathAt = 2)
    {
        (t_instance ??= new JsonCall()).Path.Parse(pathAt < arguments.Count ? arguments[pathAt] : "."u8);
        return Begin(context);
    }

    /// <summary>Returns an empty buffer, whose content is valid until the next call.</summary>
    public TextBuffer Scratch()
    {
        Room.Length = 0;
        return Room;
    }

    /// <summary>Reads the key's record, without opening its document.</summary>
    public bool Exists(ReadOnlySpan<byte> key) => Context.Keys.TryRead(key)
        && (Context.Keys.Record.Type == KeyType.Json ? true : throw new CommandException(WrongType));

    public void Open(Collection collection)
    {
        Tree.Open(collection);
        Cursor.Reset();
    }

    /// <summary>Opens a document and evaluates the path. Returns false if the key does not exist.</summary>
    public bool TryFind(ReadOnlySpan<byte> key)
    {
        if (!Exists(key))
            return false;
        Open(Context.OpenLastRead(key));
        Evaluate();
        return true;
    }

    public void Find(ReadOnlySpan<byte> key) => CommandException.ThrowIf(!TryFind(key), NoKey);

    public void Evaluate() => _query.Run(Cursor.MoveTo([]));

    public JsonItem MoveTo(int match) => Cursor.MoveTo(Matches[match]);

    public void Parse(ReadOnlySpan<byte> value) => Parse(new ArgumentList(value, [value.Length]));

    public void Parse(scoped ArgumentList values)
    {
        CollectionRows.CheckSize(values.Bytes.Length);
        Context.Keys.Budget.Charge((long)ParseWork * values.Bytes.Length);
        (_input.Length, _inputDepth) = (0, 0);
        for (var i = 0; i < values.Count; i++)
        {
            _input.Add(i > 0 ? ","u8 : []);
            JsonParser.Parse(values[i], _input, out var depth);
            _inputDepth = Math.Max(_inputDepth, depth);
        }
    }

    /// <summary>Checks that the input may be placed inside so many containers.</summary>
    public void CheckDepth(int depth) => JsonLimits.CheckDepth(depth + _inputDepth);

    /// <summary>Makes the last check before the first change.</summary>
    public void BeginChange(long growthBytes)
    {
        JsonLimits.CheckSize(Tree.Store.TextBytes + growthBytes);
        Tree.LiftStepLimit();
    }

    /// <summary>Makes the input the content of a new collection.</summary>
    public void Fill(Collection collection)
    {
        var store = new JsonStore(collection);
        store.TextBytes = _input.Length;
        store.SetRoot(Input.Span);
    }

    public void Save(ReadOnlySpan<byte> key, ReadOnlySpan<byte> eventName) =>
        Tree.Store.Collection.Save(key, eventName);

    public void CountOutput(long bytes)
    {
        Context.CountElement(bytes);
        if (Context.IsWriting)
            Context.CheckMemory(_outputBytes += bytes);
    }

    public ReadOnlySpan<byte> Unquote(ReadOnlyMemory<byte> quoted) => JsonText.Unquote(quoted.Span, Scratch());

    public void Dispose()
    {
        Context = null!;
        Cursor.Reset();
        Matches.Clear();
        Tree.Stack.Clear();
        Room.Clear();
        _input.Clear();
    }
}
