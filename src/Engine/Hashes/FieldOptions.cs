using ShardStore.Resp;
using static ShardStore.Engine.CommandException;

namespace ShardStore.Engine;

/// <summary>The arguments of HGETEX and HSETEX, which may come in any order.</summary>
internal ref struct FieldOptions
{
    private readonly ArgumentList _arguments;
    private readonly bool _isSet;
    private int _at = 2;

    public FieldOptions(ReadContext context, ArgumentList arguments, bool isSet)
    {
        _arguments = arguments;
        _isSet = isSet;
        while (_at < arguments.Count)
        {
            var word = arguments[_at++];
            if (Token.Is(word, "FIELDS"u8))
                ParseFields();
            else if (!TryParseExpiry(context, word) && !(isSet && TryParseCondition(word)))
                throw new CommandException("ERR unknown argument: " + RespErrorText.Show(word));
        }
        ThrowIf(Fields.Count == 0, "ERR missing FIELDS argument");
    }

    /// <summary>The names, each followed by its value in HSETEX.</summary>
    public ArgumentList Fields { get; private set; }

    public long? ExpireAtMs { get; private set; }

    /// <summary>KEEPTTL in HSETEX, and PERSIST in HGETEX.</summary>
    public bool HasExpiryKeyword { get; private set; }

    /// <summary>FXX or FNX.</summary>
    public bool? FieldsMustExist { get; private set; }

    /// <summary>XX or NX, which only Valkey has.</summary>
    public bool? KeyMustExist { get; private set; }

    private readonly string Name => _isSet ? "hsetex" : "hgetex";

    private void ParseFields()
    {
        const string badCount = "ERR invalid number of fields";
        ThrowIf(Fields.Count > 0, "ERR FIELDS keyword specified multiple times");
        if (_at == _arguments.Count)
            throw new CommandException(RespErrorText.WrongArity(Name));
        var count = Token.Integer(_arguments[_at++], min: 1, badCount);
        ThrowIf(count > int.MaxValue, badCount);
        ThrowIf((count *= _isSet ? 2 : 1) > _arguments.Count - _at, "ERR wrong number of arguments");
        Fields = _arguments.Slice(_at, (int)count);
        _at += Fields.Count;
    }

    private bool TryParseExpiry(ReadContext context, ReadOnlySpan<byte> word)
    {
        var hasTime = ExpiryTime.TryUnit(word, out var unit);
        if (!hasTime && !Token.Is(word, _isSet ? "KEEPTTL"u8 : "PERSIST"u8))
            return false;
        if (HasExpiryKeyword || ExpireAtMs is not null)
        {
            throw new CommandException(
                $"ERR Only one of EX, PX, EXAT, PXAT or {(_isSet ? "KEEPTTL" : "PERSIST")} arguments can be specified");
        }
        ThrowIf(hasTime && _at == _arguments.Count, "ERR missing expire time");
        ExpireAtMs = hasTime ? FieldExpiryCommands.ParseTime(context, _arguments[_at++], unit, Name) : null;
        HasExpiryKeyword = !hasTime;
        return true;
    }

    private bool TryParseCondition(ReadOnlySpan<byte> word)
    {
        if (Token.Is(word, "FXX"u8) || Token.Is(word, "FNX"u8))
        {
            ThrowIf(FieldsMustExist is not null, "ERR Only one of FXX or FNX arguments can be specified");
            FieldsMustExist = Token.Is(word, "FXX"u8);
            return true;
        }
        if (!Token.Is(word, "XX"u8) && !Token.Is(word, "NX"u8))
            return false;
        ThrowIf(KeyMustExist is not null);
        KeyMustExist = Token.Is(word, "XX"u8);
        return true;
    }
}
