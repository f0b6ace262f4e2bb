using ShardStore.Cli.Backup;
using ShardStore.Cli.Import;
using ShardStore.Engine;

namespace ShardStore.Fuzz.Targets;

/// <summary>An RDB file, and what an import derives from its values.</summary>
internal sealed class RdbFileTarget : IFuzzTarget
{
    public string Name => "rdb-file";

    public IReadOnlyList<byte[]> Corpus { get; } =
    [
        .. Directory.GetFiles(AppContext.BaseDirectory, "*.rdb").Order().Select(File.ReadAllBytes),
        [.. "REDIS0003"u8, 9, 1, (byte)'h', 8, 1, 1, (byte)'f', 1, 1, (byte)'v', 0, 0xFF, 7, 0, 1, 2, 3, 0, 0xFF],
        [.. "VALKEY080"u8, 243, 1, (byte)'j', 1, 0, 9, 0, 1, (byte)'k', 1, (byte)'v', 0xFF, .. new byte[8]],
        [.. "REDIS0014"u8, .. RestoreTarget.Metadata, 7, 1, (byte)'k', .. RestoreTarget.BinaryJson, 0xFF,
            .. new byte[8]],
    ];

    /// <summary>A checksum of 0 is not verified.</summary>
    public void Seal(byte[] input) => input.AsSpan(Math.Max(0, input.Length - sizeof(ulong))).Clear();

    public bool Read(byte[] input)
    {
        using var file = new RdbFile(new MemoryStream(input), Name);
        file.Verify();
        var values = 0;
        foreach (var record in file.Records().Where(record => record.Obstacle() is null))
        {
            values += Converts(record.WithTextJson()) ? 1 : 0;
            _ = ValueDigest.Of(record, nowMs: 0, ValueDigest.PartsOf(record, isReplicated: values % 2 == 0));
        }
        return values > 0;
    }

    public bool IsRefusal(Exception error) => error is BackupException;

    private static bool Converts(RdbRecord record)
    {
        try
        {
            return OfflineKeys.Convert(record.Key.Span, record.Type, record.Value.Span).Bytes > 0;
        }
        catch (CommandException)
        {
            return false;
        }
    }
}
