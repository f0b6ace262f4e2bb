namespace ShardStore.Lua;

/// <summary>string.format, with the conversions and flags of C's printf.</summary>
internal static class StringFormat
{
    private const string FlagLetters = "-+ #0";
    private const int StepsPerConversion = 100;

    public static LuaValue Format(LuaCall call)
    {
        var rest = call.String(1).AsSpan();
        var result = new LuaBuffer(call.Meter);
        var argument = 1;
        while (rest.IndexOf('%') is >= 0 and var percent)
        {
            result.Append(rest[..percent]);
            rest = rest[(percent + 1)..];
            call.Meter.Charge(StepsPerConversion);
            if (rest is ['%', ..])
                result.Append('%');
            else if (++argument > call.Count)
                throw call.BadArgument(argument, "no value");
            else
                Append(result, call, argument, ReadConversion(call.State, ref rest));
            rest = rest[1..];
        }
        result.Append(rest);
        return result.Finish();
    }

    /// <summary>Leaves the conversion's letter in <paramref name="rest"/>.</summary>
    private static Conversion ReadConversion(LuaState state, ref ReadOnlySpan<char> rest)
    {
        var flags = rest[..^rest.TrimStart(FlagLetters).Length];
        if (flags.Length > FlagLetters.Length)
            throw state.Error("invalid format (repeated flags)");
        rest = rest[flags.Length..];
        var width = ReadTwoDigits(ref rest);
        int? precision = null;
        if (rest is ['.', ..])
        {
            rest = rest[1..];
            precision = ReadTwoDigits(ref rest);
        }
        return rest switch
        {
            [] => throw state.Error("invalid option '%' to 'format'"),
            [>= '0' and <= '9', ..] => throw state.Error("invalid format (width or precision too long)"),
            _ => new Conversion(flags.ToString(), width, precision, rest[0]),
        };
    }

    private static int ReadTwoDigits(ref ReadOnlySpan<char> rest)
    {
        var number = 0;
        for (var i = 0; i < 2 && rest is [>= '0' and <= '9', ..]; i++, rest = rest[1..])
            number = (number * 10) + rest[0] - '0';
        return number;
    }

    private static void Append(LuaBuffer result, LuaCall call, int argument, Conversion conversion)
    {
        if (conversion.Letter == 'q')
        {
            AppendQuoted(result, call.String(argument));
            return;
        }
        var text = conversion.Letter switch
        {
            's' => call.String(argument) is var whole && whole.Length > conversion.Precision
                ? whole[..conversion.Precision.Value] : whole,
            'c' => ((char)(byte)call.Integer(argument)).ToString(),
            'd' or 'i' or 'u' or 'o' or 'x' or 'X' => FormatInteger(call.Number(argument), conversion),
            'e' or 'E' or 'f' or 'g' or 'G' => FormatFloat(call.Number(argument), conversion),
            _ => throw call.State.Error($"invalid option '%{conversion.Letter}' to 'format'"),
        };
        text = char.IsAsciiLetterUpper(conversion.Letter) ? text.ToUpperInvariant() : text;
        result.Append(conversion.Has('-') ? text.PadRight(conversion.Width) : text.PadLeft(conversion.Width));
    }

    private static string FormatInteger(double value, Conversion conversion)
    {
        var (signed, unsigned) = (LuaNumber.ToInteger(value), LuaNumber.ToUnsigned(value));
        var isAlternate = conversion.Has('#') && unsigned != 0;
        var (prefix, digits) = conversion.Letter switch
        {
            'd' or 'i' => (conversion.Sign(signed < 0), signed.ToString().TrimStart('-')),
            'u' => ("", unsigned.ToString()),
            'o' => ("", (isAlternate ? "0" : "") + Convert.ToString((long)unsigned, 8)),
            _ => (isAlternate ? "0x" : "", unsigned.ToString("x")),
        };
        return conversion.Precision is not { } precision ? conversion.PadWithZeros(prefix, digits)
            : prefix + (digits == "0" ? "" : digits).PadLeft(precision, '0');
    }

    private static string FormatFloat(double value, Conversion conversion)
    {
        var sign = conversion.Sign(double.IsNegative(value));
        var style = char.ToLowerInvariant(conversion.Letter);
        var digits = LuaNumber.FormatMagnitude(Math.Abs(value), style, conversion.Precision ?? 6, conversion.Has('#'));
        return double.IsFinite(value) ? conversion.PadWithZeros(sign, digits) : sign + digits;
    }

    private static void AppendQuoted(LuaBuffer result, string text)
    {
        result.Append('"');
        foreach (var letter in text)
        {
            if (letter is '"' or '\\' or '\n' or '\r' or '\0')
                result.Append('\\');
            result.Append(letter == '\r' ? "r" : letter == '\0' ? "000" : new ReadOnlySpan<char>(in letter));
        }
        result.Append('"');
    }

    private readonly record struct Conversion(string Flags, int Width, int? Precision, char Letter)
    {
        public bool Has(char flag) => Flags.Contains(flag);

        public string Sign(bool isNegative) => isNegative ? "-" : Has('+') ? "+" : Has(' ') ? " " : "";

        public string PadWithZeros(string prefix, string digits) =>
            prefix + digits.PadLeft(Has('0') && !Has('-') ? Math.Max(0, Width - prefix.Length) : 0, '0');
    }
}
