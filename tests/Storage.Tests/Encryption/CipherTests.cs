using System.Security.Cryptography;
using ShardStore.Storage.Encryption;
using ShardStore.Tests;
using ShardStore.Tests.Fakes;
using Xunit;

namespace ShardStore.Storage.Tests.Encryption;

public sealed class CipherTests
{
    private readonly EncryptionKey _key = EncryptionKey.Generate();
    private readonly FaultyFileSystem _disk = new();

    /// <summary>The first data unit is vector 10 of IEEE 1619. The hash of all 40 is that of OpenSSL's output.
    /// </summary>
    [Fact]
    public void Xts_gives_the_standard_ciphertext_however_the_bytes_are_divided()
    {
        const long start = 255 * 512;
        using XtsAes xts = new(Convert.FromHexString("2718281828459045235360287471352662497757247093699959574966967627"
            + "3141592653589793238462643383279502884197169399375105820974944592"));
        byte[] plain = [.. Enumerable.Range(0, 40 * 512).Select(at => (byte)at)], bytes = [.. plain];
        Random random = TestSeed.NewRandom();
        for (int at = 0, length; at < bytes.Length; at += length)
        {
            length = Math.Min(bytes.Length - at, 16 * random.Next(1, 100));
            xts.Transform(start + at, bytes.AsSpan(at, length), encrypts: true);
        }

        Assert.StartsWith("1C3B3A102F770386E4836C99E370CF9B", Convert.ToHexString(bytes));
        Assert.Equal(
            "7ADBD2D134496151BA2F92A4BCE4F5228F90FB13914CF039C0AB619638CB2551",
            Convert.ToHexString(SHA256.HashData(bytes)));
        xts.Transform(start + 16, bytes.AsSpan(16), encrypts: false);
        Assert.Equal(plain[16..], bytes[16..]);
    }

    [Fact]
    public void A_file_returns_what_was_written_at_any_offset_and_zeros_elsewhere()
    {
        (Random random, byte[] model) = (TestSeed.NewRandom(), new byte[600_000]);
        EncryptedFileSystem files = new(_disk, _key);
        using var written = files.Create("/a");
        written.Preallocate(model.Length);
        using var read = files.Open("/a");
        for (int round = 0; round < 200; round++)
        {
            var (offset, length) = DrawRange();
            random.NextBytes(model.AsSpan(offset, length));
            written.WriteAt(offset, model.AsSpan(offset, length));
            (offset, length) = DrawRange();
            byte[] found = new byte[length];
            Assert.Equal(length, read.ReadAt(offset, found));
            Assert.True(found.AsSpan().SequenceEqual(model.AsSpan(offset, length)), $"{length} bytes at {offset}");
        }
        Assert.Equal(5, read.ReadAt(model.Length - 5, new byte[100]));

        (int Offset, int Length) DrawRange() =>
            (random.Next(300_000), random.Next(random.Next(30) > 0 ? 100 : 300_000));
    }

    [Fact]
    public void No_block_of_ciphertext_repeats_and_a_rewritten_one_reveals_no_difference()
    {
        EncryptedFileSystem files = new(_disk, _key);
        using var first = files.Create("/a");
        using var second = files.Create("/b");
        first.WriteAt(0, new byte[4096]);
        second.WriteAt(0, new byte[4096]);
        byte[] before = CiphertextOf("/a");
        first.WriteAt(0, [1]);

        Assert.Equal(512, before.Concat(CiphertextOf("/b")).Chunk(16).Select(Convert.ToHexString).Distinct().Count());
        // With a keystream, only the changed byte would differ.
        Assert.InRange(before.Zip(CiphertextOf("/a")).Count(pair => pair.First != pair.Second), 8, 16);
    }

    [Fact]
    public void A_message_is_rejected_with_another_key_another_name_or_any_changed_byte()
    {
        byte[] message = _key.Encrypt("name", "content"u8);

        Assert.Equal("content"u8.ToArray(), _key.TryDecrypt("name", message));
        Assert.NotEqual(message[^23..], _key.Encrypt("name", "content"u8)[^23..]);
        Assert.Null(EncryptionKey.Generate().TryDecrypt("name", message));
        Assert.Null(_key.TryDecrypt("other", message));
        for (int at = 0; at < message.Length; at++)
        {
            Assert.Null(_key.TryDecrypt("name", [.. message[..at], (byte)(message[at] ^ 1), .. message[(at + 1)..]]));
            Assert.Null(_key.TryDecrypt("name", message.AsSpan(..at)));
        }
    }

    [Fact]
    public void Reading_allocates_nothing()
    {
        using var file = new EncryptedFileSystem(_disk, _key).Create("/a");
        byte[] bytes = new byte[5000];
        file.WriteAt(0, new byte[6000]);
        file.ReadAt(3, bytes);

        long before = GC.GetAllocatedBytesForCurrentThread();
        file.ReadAt(7, bytes);
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    private byte[] CiphertextOf(string path) =>
        _disk.Files.Single(file => file.Path == path).Bytes[FileCipher.HeaderBytes..];
}
