using System.Buffers.Text;
using System.Text;
using ShardStore.Resp;
using static ShardStore.Engine.CommandException;

namespace ShardStore.Engine;

/// <summary>INCREX key [BYINT n | BYFLOAT x] [LBOUND low] [UBOUND high] [SATURATE] [expiry | PERSIST] [ENX]. It replies
/// with the value and the increment that was applied.</summary>
internal ref struct BoundedIncrement(ShardContext context, ArgumentList arguments)
{
    private const CommandFlags Flags = CommandFlags.Write | CommandFlags.DenyOutOfMemory | CommandFlags.Fast;
    private const string CrossedBounds = "ERR LBOUND can't be greater than UBOUND";

    private readonly ArgumentList _arguments = arguments;

    // The index of each option's value, or 0.
    private int _integerAt;
    private int _floatAt;
    private int _lowAt;
    private int _highAt;
    private int _timeAt;

    private ExpiryUnit _unit;
    private long _expireAtMs;
    private bool _saturates;
    private bool _persists;
    private bool _keepsExpiry;

    public static CommandSpec Row => new("increx", -2, Flags, "Increment a number within bounds, with a time to live")
    {
        Keys = [KeySpec.Key(1, KeyPermissions.All)],
        OnShard = (context, arguments) => new BoundedIncrement(context, arguments).Run(),
        Level = Features.NewerCommands.Level,
    };

    private readonly ReadOnlySpan<byte> Key => _arguments[1];

    private void Run()
    {
        for (var at = 2; at < _arguments.Count; at++)
        {
            if (Token.Is(_arguments[at], "SATURATE"u8) && !_saturates)
                _saturates = true;
            else if (Token.Is(_arguments[at], "ENX"u8) && !_keepsExpiry && !_persists)
                _keepsExpiry = true;
            else if (Token.Is(_arguments[at], "PERSIST"u8) && !_keepsExpiry && !_persists && _timeAt == 0)
                _persists = true;
            else
                ParseValue(_arguments[at], ++at);
        }
        if (_floatAt > 0)
            AddFloat();
        else
            AddInteger();
    }

    private void ParseValue(ReadOnlySpan<byte> word, int at)
    {
        ThrowIf(at == _arguments.Count);
        if (Token.Is(word, "BYINT"u8) && _integerAt + _floatAt == 0)
            Integer(_integerAt = at, "Increment");
        else if (Token.Is(word, "BYFLOAT"u8) && _integerAt + _floatAt == 0)
            ThrowIf(!Float(_floatAt = at, "Increment").IsFinite, "ERR BYFLOAT increment cannot be Infinity");
        else if (Token.Is(word, "LBOUND"u8) && _lowAt == 0)
            _lowAt = at;
        else if (Token.Is(word, "UBOUND"u8) && _highAt == 0)
            _highAt = at;
        else if (_timeAt == 0 && !_persists && ExpiryTime.TryUnit(word, out _unit))
            _timeAt = at;
        else
            throw new CommandException();
    }

    private void AddInteger()
    {
        var (low, high) = (Integer(_lowAt, "LBOUND") ?? long.MinValue, Integer(_highAt, "UBOUND") ?? long.MaxValue);
        ThrowIf(low > high, CrossedBounds);
        var exists = TryReadKey(out var text);
        Int128 old = exists ? Token.Integer(text) : 0;
        var sum = old + (Integer(_integerAt, "Increment") ?? 1);
        var isApplied = _saturates || (sum >= low && sum <= high);
        sum = isApplied ? Int128.Clamp(sum, low, high) : old;
        ThrowIf(sum - old != (long)(sum - old), "ERR applied increment would overflow");
        context.Reply.WriteArrayHeader(2);
        context.Reply.WriteInteger((long)sum);
        context.Reply.WriteInteger((long)(sum - old));
        Span<byte> digits = stackalloc byte[20];
        if (isApplied && Utf8Formatter.TryFormat((long)sum, digits, out var length))
            Store(digits[..length], exists, "incrby"u8);
    }

    private void AddFloat()
    {
        var (low, high) = (Bound(_lowAt, isLower: true), Bound(_highAt, isLower: false));
        ThrowIf(!low.IsFinite || !high.IsFinite || high.IsBelow(low), CrossedBounds);
        var (exists, old, increment) = (TryReadKey(out var stored), ExtendedFloat.Zero, Float(_floatAt, "Increment"));
        if (exists && !ExtendedFloat.TryParse(stored, context.Level, out old))
            throw new CommandException(RespErrorText.NotAFloat);
        ThrowIf(!old.IsFinite, "ERR value cannot be Infinity");
        var sum = old.Add(increment);
        var isLow = sum.IsFinite ? sum.IsBelow(low) : increment.IsBelow(ExtendedFloat.Zero);
        var isInside = sum.IsFinite && !isLow && !high.IsBelow(sum);
        sum = isInside ? sum : !_saturates ? old : isLow ? low : high;
        var applied = sum.Add(old.Negate());
        ThrowIf(!applied.IsFinite, "ERR applied increment would be Infinity");
        var text = Encoding.ASCII.GetBytes(sum.ToString());
        context.Reply.WriteArrayHeader(2);
        context.Reply.WriteDouble(text);
        context.Reply.WriteDouble(Encoding.ASCII.GetBytes(applied.ToString()));
        if (isInside || _saturates)
            Store(text, exists, "incrbyfloat"u8);
    }

    /// <summary>Redis checks the expiry after the bounds and before the key.</summary>
    private bool TryReadKey(out ReadOnlySpan<byte> number)
    {
        ThrowIf(_keepsExpiry && _timeAt == 0, "ERR ENX flag requires an expiration");
        if (_timeAt > 0 && !(Token.Integer(_arguments[_timeAt]) is > 0 and var time
            && ExpiryTime.TryAbsolute(time, _unit, context.NowMs, out _expireAtMs)))
            throw new CommandException(RespErrorText.InvalidExpire("increx"));
        var value = StringValue.Open(context, Key);
        number = value.ReadNumber();
        return value.Exists;
    }

    private readonly void Store(scoped ReadOnlySpan<byte> value, bool exists, ReadOnlySpan<byte> eventName)
    {
        var oldMs = exists ? context.Keys.Record.ExpireAtMs : 0;
        var setsExpiry = _timeAt > 0 && !(_keepsExpiry && oldMs != 0);
        if (setsExpiry && context.Keys.IsExpired(_expireAtMs))
        {
            if (context.Keys.Delete(Key))
                context.NotifyGeneric("del"u8, Key);
            return;
        }
        context.Keys.Put(Key, value, setsExpiry || _persists ? _expireAtMs : oldMs);
        context.NotifyString(eventName, Key);
        if (setsExpiry || (_persists && oldMs != 0))
            context.NotifyGeneric(setsExpiry ? "expire"u8 : "persist"u8, Key);
    }

    private readonly long? Integer(int at, string name) => at == 0 ? null
        : Token.TryInteger(_arguments[at], out var number) ? number
        : throw new CommandException($"ERR {name} is not an integer or out of range");

    private readonly ExtendedFloat Float(int at, string name) =>
        ExtendedFloat.TryParse(_arguments[at], context.Level, out var number) ? number
        : throw new CommandException($"ERR {name} is not a valid float");

    /// <summary>An infinite bound stays infinite only if it excludes every number.</summary>
    private readonly ExtendedFloat Bound(int at, bool isLower) =>
        at > 0 && Float(at, isLower ? "LBOUND" : "UBOUND") is var bound
        && (bound.IsFinite || _arguments[at].StartsWith("-"u8) != isLower) ? bound
        : isLower ? ExtendedFloat.MaxValue.Negate() : ExtendedFloat.MaxValue;
}
