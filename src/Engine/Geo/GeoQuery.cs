using ShardStore.Resp;
using static ShardStore.Engine.CommandException;

namespace ShardStore.Engine;

/// <summary>The arguments of GEOSEARCH, and of the older GEORADIUS commands, whose center and radius come first and
/// have no keywords.</summary>
internal ref struct GeoQuery
{
    private readonly ArgumentList _arguments;
    private readonly int _level;
    private int _at;
    private bool? _isFromMember;
    private bool? _isBox;

    public GeoQuery(ReadContext context, ArgumentList arguments, GeoSyntax syntax, bool mayStore)
    {
        _arguments = arguments;
        _level = context.Level;
        var isSearch = syntax == GeoSyntax.Search;
        DestinationAt = isSearch && mayStore ? 1 : 0;
        _at = DestinationAt + 1;
        Members = ScoredMembers.Open(context, Take());
        if (!isSearch)
            ParsePositional(syntax == GeoSyntax.RadiusByMember);
        var optionsAt = _at;
        while (_at < arguments.Count)
            ThrowIf(!TryParseOutput() && !(isSearch ? TryParseSearch() : mayStore && TryParseDestination(optionsAt)));
        if (DestinationAt > 0 && DetailCount > 0)
        {
            throw new CommandException($"ERR {(isSearch ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS")} "
                + "is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
        }
        if (isSearch && (_isFromMember is null || _isBox is null))
        {
            var missing = _isFromMember is null ? "FROMMEMBER or FROMLONLAT" : "BYRADIUS and BYBOX";
            throw new CommandException(
                $"ERR exactly one of {missing} can be specified for {RespErrorText.Show(arguments[0])}");
        }
        ThrowIf(TakesAny && Count is null, "ERR the ANY argument requires COUNT argument");
        if (Order == 0 && Count is not null && !TakesAny)
            Order = 1;
    }

    public ScoredMembers Members { get; }
    public GeoArea Area { get; private set; }
    public double UnitMeters { get; private set; }

    /// <summary>1 for the nearest first, -1 for the farthest first, and 0 for any order.</summary>
    public int Order { get; private set; }

    public long? Count { get; private set; }

    /// <summary>The search stops as soon as it has enough members.</summary>
    public bool TakesAny { get; private set; }

    public bool WithDistance { get; private set; }
    public bool WithScore { get; private set; }
    public bool WithPosition { get; private set; }
    public readonly int DetailCount => (WithDistance ? 1 : 0) + (WithScore ? 1 : 0) + (WithPosition ? 1 : 0);

    /// <summary>The index of the key that receives the result, or 0.</summary>
    public int DestinationAt { get; private set; }

    public bool StoresDistance { get; private set; }

    private void ParsePositional(bool isFromMember)
    {
        ParseCenter(isFromMember);
        // Redis does not check the radius and its unit in this case.
        if (isFromMember && Members.Count == 0)
            _at += 2;
        else
            ParseShape(isBox: false);
    }

    private bool TryParseOutput()
    {
        if (Accept("WITHDIST"u8))
            WithDistance = true;
        else if (Accept("WITHHASH"u8))
            WithScore = true;
        else if (Accept("WITHCOORD"u8))
            WithPosition = true;
        else if (Accept("ANY"u8))
            TakesAny = true;
        else if (Accept("ASC"u8))
            Order = 1;
        else if (Accept("DESC"u8))
            Order = -1;
        else if (Accept("COUNT"u8, values: 1))
            ThrowIf((Count = Token.Integer(Take())) <= 0, "ERR COUNT must be > 0");
        else
            return false;
        return true;
    }

    private bool TryParseSearch()
    {
        if (Accept("FROMMEMBER"u8, values: 1))
            ParseCenter(isFromMember: true);
        else if (Accept("FROMLONLAT"u8, values: 2))
            ParseCenter(isFromMember: false);
        else if (Accept("BYRADIUS"u8, values: 2))
            ParseShape(isBox: false);
        else if (Accept("BYBOX"u8, values: 3))
            ParseShape(isBox: true);
        else if (DestinationAt > 0 && Accept("STOREDIST"u8))
            StoresDistance = true;
        else
            return false;
        return true;
    }

    private bool TryParseDestination(int optionsAt)
    {
        // Routing and access control have seen only the key after the first occurrence of each keyword.
        var isFirst = Token.IndexOf(_arguments, optionsAt, _arguments[_at]) == _at;
        StoresDistance = Accept("STOREDIST"u8, values: 1);
        if (!isFirst || !(StoresDistance || Accept("STORE"u8, values: 1)))
            return false;
        DestinationAt = _at++;
        return true;
    }

    private void ParseCenter(bool isFromMember)
    {
        ThrowIf((_isFromMember ??= isFromMember) != isFromMember);
        var center = isFromMember ? Members.PositionOf(Take()) : GeoText.ParsePoint(Take(), Take(), _level);
        ThrowIf(center is null && Members.Count > 0, "ERR could not decode requested zset member");
        Area = Area with { Center = center ?? default };
    }

    private void ParseShape(bool isBox)
    {
        ThrowIf((_isBox ??= isBox) != isBox);
        var width = Score.Parse(Take(), _level, isBox ? "ERR need numeric width" : "ERR need numeric radius");
        var height = isBox ? Score.Parse(Take(), _level, "ERR need numeric height") : width;
        ThrowIf(width < 0 || height < 0,
            isBox ? "ERR height or width cannot be negative" : "ERR radius cannot be negative");
        UnitMeters = GeoText.ParseUnit(Take());
        var scale = isBox ? UnitMeters / 2 : UnitMeters;
        Area = new GeoArea(Area.Center, width * scale, height * scale, isBox);
    }

    private bool Accept(scoped ReadOnlySpan<byte> word, int values = 0)
    {
        var matches = _at + values < _arguments.Count && Token.Is(_arguments[_at], word);
        _at += matches ? 1 : 0;
        return matches;
    }

    private ReadOnlySpan<byte> Take() => _arguments[_at++];
}

internal enum GeoSyntax
{
    Search,
    Radius,
    RadiusByMember,
}
