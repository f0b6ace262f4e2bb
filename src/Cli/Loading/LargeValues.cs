using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Storage;

namespace ShardStore.Cli.Loading;

/// <summary>Writes and compares the values that need requests of their own.</summary>
internal sealed class LargeValues(RestoreTarget target, CancellationToken stop)
{
    private readonly BatchCommands _batches = new(target, stop);

    /// <summary>Whether clients could see a part of the value while it is written.</summary>
    public static bool TakesSteps(StoredCollection source) => source.Bytes > StoredCollection.OnePieceBytesMax;

    /// <summary>Creates the value as <paramref name="key"/>. Returns false if that key exists and is kept, which it
    /// never is if the value <see cref="TakesSteps"/>.</summary>
    public async Task<bool> WriteAsync(StoredCollection source, KvBytes key, bool replaces)
    {
        if (source.Type == KeyType.String)
        {
            await WriteStringAsync(source, key);
            return true;
        }
        replaces |= TakesSteps(source);
        return !await AnyAsync(source, piece => _batches.WriteAsync([new BulkItem(key, piece)], replaces));
    }

    /// <summary>Whether the key is exactly as it was stored. False proves nothing, because fields may have expired.
    /// </summary>
    public async Task<bool> IsIdenticalAsync(StoredCollection source) => source.Type != KeyType.String
        && !await AnyAsync(source, piece => _batches.FindDifferentAsync([new BulkItem(source.Key, piece)]));

    /// <summary>Sends the pieces in order until one is listed in its reply, and reads each while the previous one is
    /// in progress.</summary>
    private static async Task<bool> AnyAsync(StoredCollection source, Func<KvBytes, Task<bool[]>> send)
    {
        var previous = Task.FromResult<bool[]>([false]);
        foreach (var piece in source.Pieces())
        {
            if (await previous is [true])
                return true;
            previous = send(piece);
        }
        return await previous is [true];
    }

    /// <summary>A string has no pieces, and this one may exceed the largest request.</summary>
    private async Task WriteStringAsync(StoredCollection source, KvBytes key)
    {
        Invariant.Check(TakesSteps(source), "a short string is part of a batch");
        await WriteAsync("DEL", key);
        foreach (var (_, _, items) in source.Pages().Where(page => page.Items.Length > 0))
            await WriteAsync("APPEND", key, items[0].Bytes);
        if (source.ExpireAtMs != 0)
            await WriteAsync("PEXPIREAT", key, $"{source.ExpireAtMs}");

        async Task WriteAsync(params KvBytes[] words) =>
            await target.ExecuteAsync(words, keyAt: 1, RawCommandKind.Write, stop);
    }
}
