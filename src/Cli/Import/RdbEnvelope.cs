using System.Buffers;
using ShardStore.Engine;

namespace ShardStore.Cli.Import;

/// <summary>Recognizes what Redis and Valkey put around an RDB file, and the other files that they load.</summary>
internal static class RdbEnvelope
{
    /// <summary>Covers the header and the properties that follow it.</summary>
    public const int StartBytes = 1024;

    public const string AppendOnlyProblem = "append-only files (AOF) cannot be imported, and the RDB data at their "
        + "start lacks the later writes; start Redis on them, and import that server or the file that its SAVE writes";

    private const int MarkBytes = 40;

    private static readonly SearchValues<byte> s_markDigits = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>A master ends a snapshot of unknown size with a random mark, which `redis-cli --rdb` cannot cut off if
    /// it writes to a pipe. No file without a mark ends in so many digits, because its end marker is not one.</summary>
    public static long ContentLengthOf(Stream file)
    {
        if (file.Length <= MarkBytes)
            return file.Length;
        Span<byte> end = stackalloc byte[MarkBytes];
        file.Position = file.Length - MarkBytes;
        file.ReadExactly(end);
        return file.Length - (end.ContainsAnyExcept(s_markDigits) ? 0 : MarkBytes);
    }

    public static bool HoldsAppendOnlyFiles(string directory) =>
        Directory.EnumerateFiles(directory, "*.aof*").Any() || Path.Exists(Path.Combine(directory, "appendonlydir"));

    /// <summary>Takes the bytes after the header. Redis 7 has renamed the property.</summary>
    public static bool IsAppendOnly(ReadOnlySpan<byte> properties)
    {
        try
        {
            for (var reader = new RdbReader(properties, StartBytes); reader.ReadByte() == (byte)RdbOpcode.Property;)
            {
                var name = reader.ReadString();
                var isFlag = name.SequenceEqual("aof-base"u8) || name.SequenceEqual("aof-preamble"u8);
                if (reader.ReadString() is [(byte)'1'] && isFlag)
                    return true;
            }
            return false;
        }
        // Reading the whole file reports corruption with its place.
        catch (CommandException)
        {
            return false;
        }
    }

    /// <summary>Explains why a file without the header of an RDB file cannot be imported.</summary>
    public static string DescribeOther(ReadOnlySpan<byte> start) =>
        start is [0x1F, 0x8B, ..] ? "the file is compressed; unpack it with gunzip first"
        : start.StartsWith("VCS"u8) ? "Valkey has compressed the whole file; start Valkey on it, set rdbcompression "
            + "to yes, and import the file that its SAVE writes"
        : start is [(byte)'*', >= (byte)'0' and <= (byte)'9', ..] || start.StartsWith("#TS:"u8)
            || (start.StartsWith("file "u8) && start.IndexOf(" seq "u8) > 0) ? AppendOnlyProblem
        : "this is not an RDB file, which begins with REDIS or VALKEY and a version";
}
