using System.Security.Cryptography;
using System.Text;
using ShardStore.Client;
using ShardStore.Resp;

namespace ShardStore.Cli.Backup;

/// <summary>Builds a large value under another name in the same slot and then renames it, so that the clients of a live
/// cluster never see a part of it.</summary>
internal static class StagedKey
{
    /// <summary>Returns false if the key exists and is kept.</summary>
    public static async Task<bool> WriteAsync(
        RestoreTarget target, KvBytes key, bool replaces, Func<KvBytes, Task> build, CancellationToken stop)
    {
        var staged = NameFor(key.Span);
        await build(staged);
        // The value may have expired meanwhile.
        if (!await target.ExistsAsync(staged, stop))
            return true;
        KvBytes[] rename = [replaces ? "RENAME" : "RENAMENX", staged, key];
        var reply = await target.ExecuteAsync(staged, rename, RawCommandKind.Write, stop);
        if (replaces || reply.Integer == 1)
            return true;
        await target.ExecuteAsync(staged, ["DEL", staged], RawCommandKind.Write, stop);
        return false;
    }

    /// <summary>The name depends only on the key, so a repeated restore replaces what an interrupted one has
    /// left.</summary>
    private static KvBytes NameFor(ReadOnlySpan<byte> key)
    {
        var (slot, tag) = (HashSlot.Of(key), 0);
        while (HashSlot.Of(Encoding.ASCII.GetBytes($"{tag}")) != slot)
            tag++;
        return $"shardstore:restoring:{{{tag}}}:{Convert.ToHexStringLower(SHA256.HashData(key))}";
    }
}
