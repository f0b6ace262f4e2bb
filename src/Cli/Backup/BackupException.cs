using ShardStore.Resp;

namespace ShardStore.Cli.Backup;

/// <summary>A backup or a restore that cannot be done as asked. The message is one line for the operator.</summary>
internal sealed class BackupException(string message, Exception? inner = null) : IOException(message, inner)
{
    public static BackupException NotReadBack(ReadOnlySpan<byte> key) => new(
        $"{RespErrorText.Show(key)} was written and acknowledged, but cannot be read back as it was; is another client "
        + "writing to this cluster?");
}
