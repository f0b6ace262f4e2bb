using ShardStore.Engine;

namespace ShardStore.Fuzz.Targets;

/// <summary>The payload of FUNCTION RESTORE, and the libraries in it with their shebang lines.</summary>
internal sealed class FunctionTarget : IFuzzTarget
{
    private const int FooterBytes = 10;

    public string Name => "functions";

    public IReadOnlyList<byte[]> Corpus { get; } =
    [
        FunctionDump.Write(["#!lua name=a\nredis.register_function('f', function() end)"u8.ToArray()]).ToArray(),
        FunctionDump.Write([
            "#!LUA name='b'\nredis.register_function{function_name='g',callback=redis.log,flags={'no-writes'}}"u8
                .ToArray()]).ToArray(),
    ];

    public void Seal(byte[] input)
    {
        if (input.Length < FooterBytes)
            return;
        var payload = new RdbWriter();
        payload.WriteRaw(input.AsSpan(..^FooterBytes));
        DumpFormat.Finish(payload, DumpFormat.Redis70).CopyTo(input);
    }

    public bool Read(byte[] input) => FunctionDump.Read(input).ConvertAll(FunctionLibrary.Load).Count > 0;

    public bool IsRefusal(Exception error) => error is CommandException;
}
