using System.Security.Cryptography;
using System.Text;
using ShardStore.Client;
using ShardStore.Resp;

namespace ShardStore.Cli.Backup;

/// <summary>Builds a large value under another name in the same slot and then renames it, so that the clients of a live
/// cluster never see a part of it.</summary>
internal static class StagedKey
{
    /// <summary>An interrupted program has little time to exit.</summary>
    private static readonly TimeSpan s_cleanupTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns false if the key exists and is kept.</summary>
    public static async Task<bool> WriteAsync(
        RestoreTarget target, KvBytes key, bool replaces, Func<KvBytes, Task> build, CancellationToken stop)
    {
        var staged = NameFor(key.Span);
        var isPublished = false;
        try
        {
            await build(staged);
            // The value may have expired meanwhile.
            if (!await target.ExistsAsync(staged, stop))
                return isPublished = true;
            KvBytes[] rename = [replaces ? "RENAME" : "RENAMENX", staged, key];
            var reply = await target.ExecuteAsync(staged, rename, RawCommandKind.Write, stop);
            return isPublished = replaces || reply.Integer == 1;
        }
        finally
        {
            // If this fails too, the run that skips or writes the key next removes the partial value.
            using var timeout = new CancellationTokenSource(s_cleanupTimeout);
            if (!isPublished)
                await DiscardAsync(target, key, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Deletes what an interrupted restore may have left of a key that is not written after all.</summary>
    public static async Task DiscardAsync(RestoreTarget target, KvBytes key, CancellationToken stop)
    {
        var staged = NameFor(key.Span);
        await target.ExecuteAsync(staged, ["DEL", staged], RawCommandKind.Write, stop);
    }

    public static bool IsStaged(ReadOnlySpan<byte> key) => key.StartsWith("shardstore:restoring:{"u8);

    /// <summary>The name depends only on the key, so a repeated restore replaces what an interrupted one has
    /// left.</summary>
    public static KvBytes NameFor(ReadOnlySpan<byte> key)
    {
        var (slot, tag) = (HashSlot.Of(key), 0);
        while (HashSlot.Of(Encoding.ASCII.GetBytes($"{tag}")) != slot)
            tag++;
        return $"shardstore:restoring:{{{tag}}}:{Convert.ToHexStringLower(SHA256.HashData(key))}";
    }
}
