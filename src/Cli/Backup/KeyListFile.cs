using System.Text;
using ShardStore.Node;

namespace ShardStore.Cli.Backup;

/// <summary>Reads a file with one key name per line. Names need not be valid UTF-8.</summary>
internal static class KeyListFile
{
    /// <summary>Windows programs write these. The mark of UTF-32 begins with that of UTF-16, so it comes first.
    /// </summary>
    private static readonly Encoding[] s_encodings = [Encoding.UTF32, Encoding.Unicode, Encoding.BigEndianUnicode];

    /// <exception cref="UsageException">The file cannot be read, or a name is ambiguous.</exception>
    public static List<byte[]> Read(string option, string path)
    {
        try
        {
            return Parse(File.ReadAllBytes(path));
        }
        catch (FormatException ambiguous)
        {
            throw new UsageException($"--{option} '{path}': {ambiguous.Message}");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"--{option} '{path}': cannot be read ({failure.Message}); specify a file with "
                + "one key name per line");
        }
    }

    public static List<byte[]> Parse(byte[] bytes)
    {
        if (Array.Find(s_encodings, each => bytes.AsSpan().StartsWith(each.Preamble)) is { } encoding)
            bytes = Encoding.Convert(encoding, Encoding.UTF8, bytes);
        ReadOnlySpan<byte> text = bytes;
        List<byte[]> names = [];
        foreach (var range in text.SplitAny("\r\n"u8))
        {
            // Files that were concatenated have a byte order mark on later lines too.
            var line = text[range];
            var name = line.StartsWith(Encoding.UTF8.Preamble) ? line[Encoding.UTF8.Preamble.Length..] : line;
            if (!name.ContainsAnyExcept(" \t"u8))
                continue;
            // A space that was typed by accident would let an erased key come back.
            if (name.Trim(" \t"u8).Length < name.Length)
            {
                throw new FormatException($"line {text[..range.Start].Count((byte)'\n') + 1} begins or ends with white "
                    + "space; remove it, or use --exclude if it is part of the key's name");
            }
            names.Add(name.ToArray());
        }
        return names;
    }
}
