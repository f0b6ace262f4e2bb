using System.Text;
using ShardStore.Resp;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>A command that a load sends instead of GET and SET. A word that ends with <c>{key}</c> gets the drawn key
/// as its hash tag. <c>{n}</c> is a random number below 100, <c>{member}</c> one below <see cref="Members"/>, and
/// <c>{any}</c> one below a billion.</summary>
public sealed class CommandTemplate(params string[] words)
{
    public const int Members = 40_000;

    private readonly byte[][] _words = [.. words.Select(Encoding.UTF8.GetBytes)];

    internal void Write(ReadOnlySpan<byte> key, Random random, RespWriter output)
    {
        Span<byte> tagged = stackalloc byte[2 * BenchRun.KeyBytesMax];
        output.WriteArrayHeader(_words.Length);
        foreach (ReadOnlySpan<byte> word in _words)
        {
            if (word.EndsWith("{key}"u8))
                output.WriteBulk(Tag(word[..^"key}".Length], key, tagged));
            else if (word.SequenceEqual("{n}"u8))
                output.WriteBulkInteger(random.Next(100));
            else if (word.SequenceEqual("{member}"u8))
                output.WriteBulkInteger(random.Next(Members));
            else if (word.SequenceEqual("{any}"u8))
                output.WriteBulkInteger(random.Next(1_000_000_000));
            else
                output.WriteBulk(word);
        }
    }

    private static Span<byte> Tag(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> key, Span<byte> into)
    {
        prefix.CopyTo(into);
        key.CopyTo(into[prefix.Length..]);
        into[prefix.Length + key.Length] = (byte)'}';
        return into[..(prefix.Length + key.Length + 1)];
    }
}
