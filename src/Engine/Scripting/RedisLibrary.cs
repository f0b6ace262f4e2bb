using ShardStore.Lua;

namespace ShardStore.Engine;

/// <summary>The global variables of scripts and functions, including the "redis" table, which Valkey also
/// calls "server".</summary>
internal static class RedisLibrary
{
    private const int ReplicateAll = 3;
    private const int LogLevelMax = 3;
    private const int LoggedLengthMax = 1024;

    /// <summary>The first stable release of Valkey, so that a script does not expect the commands of later ones.
    /// </summary>
    private const string ValkeyVersion = "7.2.5";

    /// <summary>The metatable that makes reading an undefined name an error.</summary>
    private static readonly LuaTable s_strict = LuaTable.Library(("__index", call =>
        throw call.State.Error($"Script attempted to access nonexistent global variable '{call.String(2)}'")));

    private static readonly LuaTable s_redis = CreateRedis();

    public static LuaTable FunctionGlobals { get; } = CreateGlobals();

    /// <summary>The top level of a library can only register functions.</summary>
    public static LuaTable LoadGlobals { get; } = CreateLoadGlobals();

    public static LuaTable CreateGlobals()
    {
        var globals = BaseLibrary.CreateGlobals();
        globals["redis"] = globals["server"] = s_redis;
        globals["os"] = LuaTable.Library(("clock", call => RunOf(call).Attempt.NowMicros() / 1e6));
        globals["coroutine"] = new LuaTable
        {
            IsReadOnly = true,
            Metatable = LuaTable.Library(("__index", _ => throw new LuaUnsupportedException("coroutine"))),
        };
        globals.Metatable = s_strict;
        return globals;
    }

    /// <summary>Creates a table such as {err = message}, which stands for a type of reply.</summary>
    public static LuaTable Tagged(this LuaState state, string tag, LuaValue value) =>
        new(state.Meter) { [tag] = value };

    public static LuaException Failure(this LuaCall call, string message) =>
        call.State.Raise(call.State.Tagged("err", "ERR " + message));

    public static string MessageOf(LuaException error) =>
        error.Value.Table is { } table ? table["err"].ToText() ?? "ERR unknown error" : "ERR " + error.Message;

    private static LuaTable CreateRedis()
    {
        var redis = WithConstants(LuaTable.Library(
            ("call", Call), ("pcall", call => RunOf(call).Commands.Execute(call, out _)),
            ("acl_check_cmd", call => RunOf(call).Commands.IsPermitted(call)),
            ("error_reply", ErrorReply), ("status_reply", StatusReply), ("sha1hex", Digest), ("log", Log),
            ("setresp", SetProtocol), ("set_repl", SetReplication), ("replicate_commands", _ => true),
            // Redis does the same outside a debugging session.
            ("breakpoint", _ => false), ("debug", call => call.Return())));
        (redis["REPL_NONE"], redis["REPL_AOF"], redis["REPL_SLAVE"], redis["REPL_REPLICA"]) = (0, 1, 2, 2);
        redis["REPL_ALL"] = ReplicateAll;
        redis.Metatable = LuaTable.Library(("__index", FindVersion));
        return redis;
    }

    private static LuaTable CreateLoadGlobals()
    {
        var redis = WithConstants(LuaTable.Library(("register_function", FunctionRegistration.Register), ("log", Log)));
        redis["REDIS_VERSION"] = ShardCommands.RedisVersion.ToString();
        redis["REDIS_VERSION_NUM"] = NumberOf(ShardCommands.RedisVersion);
        redis.Metatable = s_strict;
        return new LuaTable { IsReadOnly = true, Metatable = s_strict, ["redis"] = redis, ["server"] = redis };
    }

    private static LuaTable WithConstants(LuaTable redis)
    {
        (redis["LOG_DEBUG"], redis["LOG_VERBOSE"], redis["LOG_NOTICE"], redis["LOG_WARNING"]) = (0, 1, 2, LogLevelMax);
        redis["VALKEY_VERSION"] = ValkeyVersion;
        redis["VALKEY_VERSION_NUM"] = NumberOf(Version.Parse(ValkeyVersion));
        redis["SERVER_NAME"] = "valkey";
        return redis;
    }

    private static int NumberOf(Version version) => (version.Major << 16) | (version.Minor << 8) | version.Build;

    /// <summary>The version is a setting, so the table that all scripts share cannot hold it.</summary>
    private static LuaValue FindVersion(LuaCall call) => call[2].String switch
    {
        "REDIS_VERSION" => RunOf(call).Call.RedisVersion.ToString(),
        "REDIS_VERSION_NUM" => NumberOf(RunOf(call).Call.RedisVersion),
        _ => default(LuaValue),
    };

    private static ScriptRun RunOf(LuaCall call) => (ScriptRun)call.State.Host!;

    private static LuaValue Call(LuaCall call)
    {
        var reply = RunOf(call).Commands.Execute(call, out var isError);
        return isError ? throw call.State.Raise(reply) : reply;
    }

    private static LuaValue StatusReply(LuaCall call) =>
        call.Count == 1 && call[1].String is { } text ? call.State.Tagged("ok", text) : WrongArguments(call);

    /// <summary>The first word is the error code. A message of one word gets the code ERR.</summary>
    private static LuaValue ErrorReply(LuaCall call)
    {
        if (call.Count != 1 || call[1].String is not { } text)
            return WrongArguments(call);
        call.Meter.AllocateString(text.Length);
        var message = text.AsSpan(text.StartsWith('-') ? 1 : 0).TrimEnd("\r\n");
        return call.State.Tagged("err", string.Concat(message.Contains(' ') ? "" : "ERR ", message));
    }

    private static LuaValue WrongArguments(LuaCall call) =>
        call.State.Tagged("err", "ERR wrong number or type of arguments");

    private static LuaValue Digest(LuaCall call)
    {
        var text = call.Count == 1 ? call[1].ToText() ?? "" : throw call.Failure("wrong number of arguments");
        call.Meter.Charge(500 + text.Length);
        var digest = EvalScript.DigestOf(LuaValue.Encode(text));
        call.Meter.AllocateString(digest.Length);
        return digest;
    }

    /// <summary>The top level of a library runs again for each new state, so it logs nothing.</summary>
    private static LuaValue Log(LuaCall call)
    {
        if (call.Count < 2)
            throw call.Failure("redis.log() requires two arguments or more.");
        if (!call[1].IsNumber)
            throw call.Failure("First argument must be a number (log level).");
        if (call.Integer(1) is not (>= 0 and <= LogLevelMax and var level))
            throw call.Failure("Invalid debug level.");
        var message = "";
        for (var i = 2; i <= call.Count && message.Length < LoggedLengthMax; i++)
        {
            call.Meter.Charge(200);
            if (call[i].ToText() is { } part)
                message += (i > 2 ? " " : "") + part[..Math.Min(part.Length, LoggedLengthMax - message.Length)];
        }
        (call.State.Host as ScriptRun)?.Call.Log(level, message);
        return call.Return();
    }

    private static LuaValue SetProtocol(LuaCall call)
    {
        if (call.Count != 1)
            throw call.Failure("redis.setresp() requires one argument.");
        RunOf(call).Commands.Protocol = call.Integer(1) is (2 or 3) and var version
            ? version : throw call.Failure("RESP version must be 2 or 3.");
        return call.Return();
    }

    private static LuaValue SetReplication(LuaCall call) => call.Integer(1) switch
    {
        ReplicateAll => call.Return(),
        >= 0 and < ReplicateAll => throw new LuaUnsupportedException("redis.set_repl without REPL_ALL"),
        _ => throw call.Failure("Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE."),
    };
}
