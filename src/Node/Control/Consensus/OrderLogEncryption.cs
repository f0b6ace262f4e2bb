using System.Buffers;
using ShardStore.Storage;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Control.Consensus;

/// <summary>DotNext writes its files itself, so each command is encrypted before it enters the log, and decrypted when
/// it is applied or sent. Every node uses its own key. Entries without a command hold only the numbers of the voters.
/// <para>An existing log is rewritten once: into "encrypting", which is renamed to "encrypted-log" when it is durable,
/// and whose parts then replace the plaintext. The file "log/encrypted" records that this is done.</para></summary>
internal static class OrderLogEncryption
{
    private const string EntryName = "metadata command";

    public static byte[] Encrypt(ReadOnlySpan<byte> command, EncryptionKey key) => key.Encrypt(EntryName, command);

    public static byte[] Decrypt(ReadOnlySequence<byte> payload, EncryptionKey? key) => key is null ? payload.ToArray()
        : key.TryDecrypt(EntryName, payload.ToArray())
            ?? throw new StorageCorruptException("the metadata log", 0, "an entry with a valid authentication tag");

    public static WholeEntry Encrypt(WholeEntry entry, EncryptionKey? key) =>
        key is not null && HasCommand(entry) ? entry with { Content = Encrypt(entry.Content.Span, key) } : entry;

    public static WholeEntry Decrypt(WholeEntry entry, EncryptionKey key) => HasCommand(entry)
        ? entry with { Content = Decrypt(new ReadOnlySequence<byte>(entry.Content), key) } : entry;

    public static bool IsDone(string directory) => File.Exists(MarkerIn(directory));

    /// <summary>Rewrites a log that is intact and not open.</summary>
    public static void Convert(string directory, OrderLogCheck log, EncryptionKey key)
    {
        var staging = Path.Combine(directory, "encrypting");
        if (Directory.Exists(staging))
            Directory.Delete(staging, recursive: true);
        log.CopyTo(staging, command => Encrypt(command, key));
        DurableFile.SyncTree(staging);
        Directory.Move(staging, CompleteCopyIn(directory));
        DurableFile.SyncDirectory(directory);
        FinishConversion(directory);
    }

    /// <summary>Must be called before the log is read, in case a crash has interrupted it.</summary>
    public static void FinishConversion(string directory)
    {
        var (copy, log) = (CompleteCopyIn(directory), Path.Combine(directory, "log"));
        if (!Directory.Exists(copy))
            return;
        foreach (var part in Directory.GetDirectories(copy))
        {
            var target = Path.Combine(log, Path.GetFileName(part));
            if (Directory.Exists(target))
                Directory.Delete(target, recursive: true);
            Directory.Move(part, target);
        }
        DurableFile.SyncDirectory(copy);
        DurableFile.Write(MarkerIn(directory), []);
        Directory.Delete(copy);
        DurableFile.SyncDirectory(directory);
    }

    private static bool HasCommand(WholeEntry entry) => entry is { IsConfiguration: false, Content.IsEmpty: false };

    private static string MarkerIn(string directory) => Path.Combine(directory, "log", "encrypted");

    private static string CompleteCopyIn(string directory) => Path.Combine(directory, "encrypted-log");
}
