using ShardStore.Lua;

namespace ShardStore.Engine;

/// <summary>redis.register_function, which takes a name and a function, or one table of named arguments.</summary>
internal static class FunctionRegistration
{
    public const string InvalidName = "Library names can only contain letters, numbers, or underscores(_) and must be "
        + "at least one character long";

    private const string Own = "redis.register_function";

    public static bool IsValidName(string name) =>
        name.Length > 0 && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_');

    public static LuaValue Register(LuaCall call)
    {
        var instance = call.State.Host as LuaInstance
            ?? throw call.Failure($"{Own} can only be called on FUNCTION LOAD command");
        var (declaration, callback) = call.Count switch
        {
            1 => ReadNamed(call),
            2 => ReadPositional(call),
            _ => throw call.Failure($"wrong number of arguments to {Own}"),
        };
        call.Meter.Charge(1_000L + declaration.Name.Length + (declaration.Description?.Length ?? 0));
        if (!IsValidName(declaration.Name))
            throw call.Failure(InvalidName);
        call.State.Keep(callback);
        return instance.Functions.TryAdd(declaration.Name, (declaration, callback)) ? call.Return()
            : throw call.Failure("Function already exists in the library");
    }

    private static (FunctionDeclaration, LuaFunction) ReadPositional(LuaCall call)
    {
        var name = call[1].ToText() ?? throw call.Failure($"first argument to {Own} must be a string");
        var callback = call[2].Function ?? throw call.Failure($"second argument to {Own} must be a function");
        return (new FunctionDeclaration(name, Description: null, ScriptFlags.None), callback);
    }

    private static (FunctionDeclaration, LuaFunction) ReadNamed(LuaCall call)
    {
        var table = call[1].Table ?? throw call.Failure($"calling {Own} with a single argument is only applicable to "
            + "Lua table (representing named arguments).");
        for (var position = 0; table.MoveNext(ref position, out var key, out var value);)
        {
            if (ProblemWith(key.String, value) is { } problem)
                throw call.Failure(problem);
        }
        var name = table["function_name"].ToText() ?? throw call.Failure($"{Own} must get a function name argument");
        var callback = table["callback"].Function ?? throw call.Failure($"{Own} must get a callback argument");
        var description = table["description"].ToText() is { } text ? LuaValue.Encode(text) : null;
        var flags = ScriptFlags.None;
        for (var position = 0; table["flags"].Table is { } list && list.MoveNext(ref position, out _, out var value);)
        {
            var flag = LuaProgram.FlagNamed(value.String);
            flags |= flag != ScriptFlags.None ? flag : throw call.Failure("unknown flag given");
        }
        return (new FunctionDeclaration(name, description, flags), callback);
    }

    private static string? ProblemWith(string? argument, LuaValue value) => argument switch
    {
        "function_name" or "description" =>
            value.ToText() is null ? $"{argument} argument given to {Own} must be a string" : null,
        "callback" => value.Function is null ? $"callback argument given to {Own} must be a function" : null,
        "flags" => value.Table is null ? $"flags argument to {Own} must be a table representing function flags" : null,
        _ => $"unknown argument given to {Own}",
    };
}
