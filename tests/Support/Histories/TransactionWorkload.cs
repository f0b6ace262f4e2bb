using ShardStore.Resp;

namespace ShardStore.Tests.Histories;

/// <summary>A command, or the commands of a transaction, with what checks its reply. The reply is null if the outcome
/// is unknown, and the check is skipped if the request was refused.</summary>
internal sealed record DrawnRequest(string[][] Lines, Action<RespReply?> Check);

/// <summary>Draws requests whose keys are spread over the shards: appends to lists, transfers between accounts whose
/// balances add up to zero, and renames of a token that must exist exactly once. Not thread-safe.</summary>
internal sealed class TransactionWorkload(Random random, Func<long> nextStamp, Action<string> fail)
{
    /// <summary>The script does not declare its keys.</summary>
    private const string Batch = """
        local replies = {}
        for i = 1, #ARGV, 2 do
          replies[#replies + 1] = ARGV[i + 1] == '0' and redis.call('lrange', ARGV[i], 0, -1)
            or redis.call('rpush', ARGV[i], ARGV[i + 1])
        end
        return replies
        """;

    /// <summary>Empty accounts are deleted, so that readers also meet keys that come and go.</summary>
    private const string Transfer = """
        if redis.call('decr', KEYS[1]) == 0 then redis.call('del', KEYS[1]) end
        if redis.call('incr', ARGV[1]) == 0 then redis.call('del', ARGV[1]) end
        """;

    private const string ReadAccounts =
        "local keys = redis.call('keys', 'account-*') return #keys > 0 and redis.call('mget', unpack(keys)) or {}";

    private readonly List<ListTransaction> _history = [];
    private readonly string[] _lists = Keys("list", random);
    private readonly string[] _accounts = Keys("account", random);
    private readonly string[] _tokens = Keys("token", random)[..2];
    private readonly Dictionary<object, ListTransaction> _lastPushes = [];
    private int _lastElement;
    private bool _hasToken;

    /// <summary>Long elements give the lists pages.</summary>
    public int ElementBytes { get; init; }

    public IReadOnlyList<string> Lists => _lists;

    public int CheckedCount => _history.Count;

    public DrawnRequest Draw(object connection) => random.Next(100) switch
    {
        < 50 => UseLists(connection, random.Next(1, 4)),
        < 58 => new([["DECR", Pick(_accounts)], ["INCR", Pick(_accounts)]], _ => { }),
        < 66 => new([["EVAL", Fresh(Transfer), "1", Pick(_accounts), Pick(_accounts)]], _ => { }),
        < 68 => new([["EVAL", ReadAccounts, "0"]], CheckTotal),
        < 82 => new([["MGET", .. _accounts]], CheckTotal),
        _ => UseToken(),
    };

    public DrawnRequest ReadList(string key) => Record(this, [["LRANGE", key, "0", "-1"]], isScript: false);

    /// <summary>Two transactions that read all lists and all accounts, with one key in each command.</summary>
    public DrawnRequest[] ReadSnapshot() =>
    [
        Record(this, [.. _lists.Select(key => new[] { "LRANGE", key, "0", "-1" })], isScript: false),
        new([.. _accounts.Select(key => new[] { "GET", key })], CheckTotal),
    ];

    /// <summary>Must be sent after all other requests have ended.</summary>
    public DrawnRequest ReadEverything() =>
        new([.. _lists.Select(key => new[] { "LRANGE", key, "0", "-1" }), ["MGET", .. _accounts]], reply =>
        {
            if (reply?.Items.ToArray() is not { } items)
                return;
            CheckTotal(items[^1]);
            var lists = _lists.Zip(items.Select(Elements)).ToDictionary();
            if (ListAppendChecker.FindViolation(_history, lists) is { } found)
                fail(found);
        });

    private static string[] Keys(string kind, Random random) =>
        [.. Enumerable.Range(random.Next(100), 4).Select(number => $"{kind}-{number}")];

    private static string[] Elements(RespReply list) => [.. list.Items.ToArray().Select(item => item.Text.TrimEnd())];

    private string Pick(string[] keys) => keys[random.Next(keys.Length)];

    /// <summary>A node finds out only by running a new script that it needs other shards.</summary>
    private string Fresh(string script) => random.Next(2) == 0 ? script : $"{script} -- {random.Next()}";

    private DrawnRequest UseLists(object connection, int count)
    {
        string[][] lines =
        [
            .. Enumerable.Range(0, count).Select(string[] (_) => random.Next(2) == 0
                ? ["RPUSH", Pick(_lists), $"{++_lastElement}".PadRight(ElementBytes)]
                : ["LRANGE", Pick(_lists), "0", "-1"]),
        ];
        return Record(connection, lines, isScript: random.Next(4) == 0);
    }

    private DrawnRequest Record(object connection, string[][] lines, bool isScript)
    {
        var calledAt = nextStamp();
        string[] script = ["EVAL", Fresh(Batch), "0", .. lines.SelectMany(line => line[1..3])];
        return new(isScript ? [script] : lines, reply =>
        {
            var text = string.Join(", ", lines.Select(line => string.Join(' ', line).TrimEnd()));
            var transaction = new ListTransaction((isScript ? "script " : "") + text) { CalledAt = calledAt };
            _history.Add(transaction);
            foreach (var (i, line) in lines.Index())
            {
                var item = isScript || lines.Length > 1 ? reply?.Items.Span[i] : reply;
                if (line[0] == "RPUSH")
                    transaction.Appends.Add((line[1], line[2].TrimEnd(), long.Parse(item?.Text ?? "0")));
                else if (item is { } list)
                    transaction.Reads.Add((line[1], Elements(list)));
            }
            transaction.ReturnedAt = reply is null ? long.MaxValue : nextStamp();
            // A push waits for the earlier writes of its connection, on whichever shards they are.
            if (reply is not null && transaction.Appends.Count > 0)
                (transaction.After, _lastPushes[connection]) = (_lastPushes.GetValueOrDefault(connection), transaction);
        });
    }

    private DrawnRequest UseToken()
    {
        const string create = "if redis.call('exists', unpack(KEYS)) == 0 then redis.call('set', KEYS[1], 1) end";
        const string move =
            "if redis.pcall('rename', KEYS[1], KEYS[2]).err then redis.call('rename', KEYS[2], KEYS[1]) end";
        if (!_hasToken || random.Next(2) == 0)
            return new([["EVAL", _hasToken ? move : create, "2", .. _tokens]], reply => _hasToken |= reply is not null);
        return new([["EXISTS", .. _tokens]], reply =>
        {
            if (reply is { Text: not "1" })
                fail($"the token exists {reply} times");
        });
    }

    private void CheckTotal(RespReply? balances)
    {
        if (balances?.Items.ToArray().Sum(item => item.IsNull ? 0 : long.Parse(item.Text)) is not (null or 0))
            fail($"the balances {balances} do not add up to zero");
    }
}
