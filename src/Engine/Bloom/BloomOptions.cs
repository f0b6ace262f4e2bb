using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>The parameters of a new filter. An expansion of 0 means that it does not scale.</summary>
internal readonly record struct BloomOptions(double ErrorRate, long Capacity, int Expansion)
{
    private const long CapacityMax = 1 << 30;
    private const double ErrorRateMax = 0.25;

    public static BloomOptions Default => new(ErrorRate: 0.01, Capacity: 100, Expansion: 2);

    public bool MustExist { get; init; }

    public BloomLayer FirstLayer =>
        BloomLayer.For(Capacity, Math.Min(ErrorRate, ErrorRateMax) * (Expansion == 0 ? 1 : BloomFilter.Tightening));

    public static BloomOptions OfReserve(ArgumentList arguments, int level)
    {
        Token.CheckCount(arguments, 7, "bf.reserve");
        var rate = Score.Parse(arguments[2], Features.BloomFilters.Level, "ERR bad error rate");
        CommandException.ThrowIf(rate is <= 0 or >= 1, "ERR error rate must be in the range (0.000000, 1.000000)");
        var capacity = Token.Integer(arguments[3], error: "ERR bad capacity");
        CommandException.ThrowIf(capacity is < 1 or > CapacityMax, "ERR capacity must be in the range [1, 1073741824]");
        var isFixed = Token.IndexOf(arguments, 4, "NONSCALING"u8) >= 0;
        var at = Token.IndexOf(arguments, 4, "EXPANSION"u8) + 1;
        var expected = 4 + (isFixed ? 1 : 0) + (at > 0 ? 2 : 0);
        CommandException.ThrowIf(arguments.Count > expected && Features.SurplusArguments.IsEnabledAt(level));
        if (at == 0)
            return new(rate, capacity, isFixed ? 0 : Default.Expansion);
        CommandException.ThrowIf(at == arguments.Count, "ERR no expansion");
        var expansion = Token.Integer(arguments[at], error: "ERR bad expansion");
        CommandException.ThrowIf(isFixed && expansion != 0, "Nonscaling filters cannot expand");
        return expansion is >= 0 and <= BloomFilter.ExpansionMax ? new(rate, capacity, (int)expansion)
            : throw new CommandException("ERR expansion must be in the range [0, 32768]");
    }

    public static BloomOptions OfInsert(ArgumentList arguments, out int itemsAt)
    {
        var (options, isFixed, at, scaleTo) = (Default, false, 2, 0L);
        for (; at < arguments.Count - 1 && !Token.Is(arguments[at], "ITEMS"u8); at++)
        {
            if (Token.Is(arguments[at], "NOCREATE"u8))
                options = options with { MustExist = true };
            else if (Token.Is(arguments[at], "NONSCALING"u8))
                isFixed = true;
            else if (Token.Is(arguments[at], "VALIDATESCALETO"u8))
                scaleTo = Token.Integer(arguments[++at], min: 1, "Bad capacity");
            else
                options = options.With(arguments[at], arguments[++at]);
        }
        if ((itemsAt = at + 1) >= arguments.Count)
            throw new CommandException(RespErrorText.WrongArity("bf.insert"));
        options = isFixed ? options with { Expansion = 0 } : options;
        return scaleTo == 0 || scaleTo <= ScaledCapacity(options.FirstLayer, options.Expansion) ? options
            : throw new CommandException("ERR provided VALIDATESCALETO causes bloom object to exceed memory limit");
    }

    /// <summary>The capacity at which a filter that begins with this layer reaches its limits.</summary>
    public static long ScaledCapacity(BloomLayer layer, long expansion)
    {
        var (capacity, bytes) = (0L, 0L);
        for (var i = 0; i < BloomFilter.LayersMax && layer.IsValid; i++, layer = layer.Next(expansion))
            capacity += (bytes += layer.Bytes) <= BloomFilter.BytesMax ? layer.Capacity : 0;
        return capacity;
    }

    private static long Bounded(ReadOnlySpan<byte> text, long min, long max, string error) =>
        Token.Integer(text, min, error) is var number && number <= max ? number : throw new CommandException(error);

    private BloomOptions With(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if (Token.Is(name, "CAPACITY"u8))
            return this with { Capacity = Bounded(value, 1, CapacityMax, "Bad capacity") };
        if (Token.Is(name, "EXPANSION"u8))
            return this with { Expansion = (int)Bounded(value, 0, BloomFilter.ExpansionMax, "Bad expansion") };
        CommandException.ThrowIf(!Token.Is(name, "ERROR"u8), "Unknown argument received");
        return Score.Parse(value, Features.BloomFilters.Level, "Bad error rate") is > 0 and < 1 and var rate
            ? this with { ErrorRate = rate } : throw new CommandException("Bad error rate");
    }
}
