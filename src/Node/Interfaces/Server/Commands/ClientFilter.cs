using System.Text;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Selects connections for CLIENT KILL and CLIENT LIST. A connection must match every filter.</summary>
internal sealed class ClientFilter(ConnectionSession caller)
{
    private readonly List<Predicate<ConnectionSession>> _filters = [];

    public bool SkipsCaller { get; set; }

    public void AddAddress(string address) => _filters.Add(session => session.Remote == address);

    /// <summary>Reads the filters that follow the subcommand. Returns the error reply, or null.</summary>
    public string? Parse(ArgumentList arguments)
    {
        for (var at = 2; at < arguments.Count;)
        {
            if (at + 1 == arguments.Count)
                return RespErrorText.Syntax;
            var name = RespErrorText.Show(arguments[at++]).ToUpperInvariant();
            if ((name == "ID" ? AddIds(arguments, ref at) : Add(name, arguments[at++])) is { } error)
                return error;
        }
        return null;
    }

    public IEnumerable<RespConnection> Select() => caller.Server.Connections.Open.Where(connection =>
        !connection.IsAborted && !(SkipsCaller && connection.Session == caller)
        && _filters.TrueForAll(matches => matches(connection.Session)));

    private string? AddIds(ArgumentList arguments, ref int at)
    {
        var ids = new HashSet<long>();
        for (; at < arguments.Count && Token.TryInteger(arguments[at], out var id); at++)
            ids.Add(id);
        if (ids.Count == 0 || ids.Min() < 1)
        {
            return Token.Is(arguments[1], "LIST"u8)
                ? "ERR Invalid client ID" : "ERR client-id should be greater than 0";
        }
        return Add(session => ids.Contains(session.Id));
    }

    private string? Add(string name, ReadOnlySpan<byte> value)
    {
        var text = Encoding.Latin1.GetString(value);
        return name switch
        {
            "TYPE" => AddType(value),
            "ADDR" => Add(session => session.Remote == text),
            "LADDR" => Add(session => session.Local == text),
            "USER" when caller.Server.Users.Accounts.Find(text) is null =>
                $"ERR No such user '{RespErrorText.Show(value)}'",
            "USER" => Add(session => session.Account?.Name == text),
            "NAME" => Add(session => session.Name == text),
            "LIB-NAME" => Add(session => session.LibraryName == text),
            "LIB-VER" => Add(session => session.LibraryVersion == text),
            "DB" => Token.TryInteger(value, out var database)
                ? Add(session => session.Database == database) : "ERR DB is not an integer or out of range",
            "MAXAGE" => AddAge("maxage", value, static session => session.CreatedMicros),
            "IDLE" => AddAge("idle", value, static session => session.LastUsedMicros),
            "SKIPME" => SetSkipsCaller(value),
            _ => RespErrorText.Syntax,
        };
    }

    /// <summary>Nodes replicate over their peer ports, so no client connection is a master or a replica.</summary>
    private string? AddType(ReadOnlySpan<byte> value) => RespErrorText.Show(value).ToLowerInvariant() switch
    {
        "normal" => Add(static session => !session.IsListening),
        "pubsub" => Add(static session => session.IsListening),
        "master" or "replica" or "slave" => Add(static _ => false),
        _ => $"ERR Unknown client type '{RespErrorText.Show(value)}'",
    };

    private string? AddAge(string name, ReadOnlySpan<byte> value, Func<ConnectionSession, long> sinceMicros)
    {
        if (!Token.TryInteger(value, out var seconds))
            return $"ERR {name} is not an integer or out of range";
        if (seconds <= 0)
            return $"ERR {name} should be greater than 0";
        var nowMicros = caller.Server.NowMicros;
        return Add(session => (nowMicros - sinceMicros(session)) / 1_000_000 >= seconds);
    }

    private string? SetSkipsCaller(ReadOnlySpan<byte> value)
    {
        SkipsCaller = Token.Is(value, "YES"u8);
        return SkipsCaller || Token.Is(value, "NO"u8) ? null : RespErrorText.Syntax;
    }

    private string? Add(Predicate<ConnectionSession> filter)
    {
        _filters.Add(filter);
        return null;
    }
}
