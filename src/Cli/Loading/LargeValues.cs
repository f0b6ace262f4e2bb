using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Engine;

namespace ShardStore.Cli.Loading;

/// <summary>Writes and compares the values that need requests of their own.</summary>
internal sealed class LargeValues(RestoreTarget target, CancellationToken stop)
{
    private readonly BatchCommands _batches = new(target, stop);

    /// <summary>Whether clients could see a part of the value while it is written.</summary>
    public bool TakesSteps(StoredCollection source) => UsesPieces(source)
        ? source.Bytes > StoredCollection.OnePieceBytesMax : !RebuildCommands.IsSmall(source);

    /// <summary>Creates the value as <paramref name="key"/>. Returns false if that key exists and is kept, which it
    /// never is if the value <see cref="TakesSteps"/>.</summary>
    public async Task<bool> WriteAsync(StoredCollection source, KvBytes key, bool replaces)
    {
        if (!UsesPieces(source))
            return await RebuildAsync(source, key, replaces);
        replaces |= TakesSteps(source);
        return !await AnyAsync(source, piece => _batches.WriteAsync([new BulkItem(key, piece)], replaces));
    }

    /// <summary>Whether the key is exactly as it was stored. False proves nothing, because fields may have expired.
    /// </summary>
    public async Task<bool> IsIdenticalAsync(StoredCollection source) => UsesPieces(source)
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

    private bool UsesPieces(StoredCollection source) => target.LoadsInBulk && source.Type != KeyType.String;

    private async Task<bool> RebuildAsync(StoredCollection source, KvBytes key, bool replaces)
    {
        try
        {
            foreach (var command in RebuildCommands.Of(source, key, replaces))
                await target.ExecuteAsync(key, command, RawCommandKind.Write, stop);
            return true;
        }
        catch (ClientException existing) when (!replaces && existing.ErrorCode == "BUSYKEY")
        {
            return false;
        }
    }
}
