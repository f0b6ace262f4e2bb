namespace ShardStore.Engine;

/// <summary>The payload of FUNCTION DUMP and FUNCTION RESTORE: an RDB opcode and the source code for each library.
/// </summary>
public static class FunctionDump
{
    private const byte LibraryOpcode = 245;

    public static ReadOnlySpan<byte> Write(IEnumerable<byte[]> sources)
    {
        var payload = new RdbWriter();
        foreach (var source in sources)
        {
            payload.WriteByte(LibraryOpcode);
            payload.WriteString(source);
        }
        return DumpFormat.Finish(payload, DumpFormat.Redis70);
    }

    /// <exception cref="CommandException">The payload is invalid or too large.</exception>
    public static List<byte[]> Read(ReadOnlySpan<byte> payload)
    {
        var (sources, bytes) = (new List<byte[]>(), 0L);
        for (var reader = DumpFormat.Open(payload, LuaProgram.SourceBytesMax); !reader.Rest.IsEmpty;)
        {
            CommandException.ThrowIf(reader.ReadByte() != LibraryOpcode, "ERR given type is not a function");
            sources.Add(reader.ReadString().ToArray());
            FunctionLibrary.CheckLoadedBytes(bytes += 1 + sources[^1].Length);
        }
        return sources;
    }
}
