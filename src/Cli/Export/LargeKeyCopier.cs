using ShardStore.Cli.Backup;
using ShardStore.Client;

namespace ShardStore.Cli.Export;

/// <summary>Builds a large value in the target under another name and then renames it, so that the key is replaced at
/// once or not at all.</summary>
internal sealed class LargeKeyCopier(ExportSides sides, ExportState state)
{
    /// <summary>Returns the error if the target rejects the value.</summary>
    /// <param name="source">The key.</param>
    /// <param name="held">What the target has under its name.</param>
    /// <param name="stop">Cancels the copy.</param>
    public async Task<string?> CopyAsync(KeySize source, KeyContent held, CancellationToken stop)
    {
        var staged = source.Name with { Key = StagedKey.NameFor(source.Name.Key.Span) };
        state.Current = state.Current with { Staged = new StagedCopy(staged.Database, $"{staged.Key}") };
        state.Save();
        await WriteAsync([["DEL", staged.Key]]);
        try
        {
            var pieces = new ValuePieces(sides.Source, source, nowMs: 0, stop);
            await pieces.ReadAsync(staged.Key, WriteAsync);
            var wanted = await pieces.FinishAsync();
            if (wanted is { Exists: false } or { ExpireAtMs: > 0 })
                await WriteAsync([["PEXPIREAT", staged.Key, $"{wanted.ExpireAtMs}"]]);
            await PublishAsync(source, staged, held, stop);
            state.Current = state.Current with { Staged = null };
            return null;
        }
        catch (InvalidDataException rejected)
        {
            await DiscardAsync(stop);
            return rejected.Message;
        }

        async Task WriteAsync(List<KvBytes[]> commands)
        {
            // Two of them would be applied in the wrong order if only the first were redirected.
            foreach (var part in commands.Chunk(source.Type == "list" ? 1 : ValueReader.KeysAtOnce))
            {
                if (Array.Find(await sides.Target.WriteAsync(staged.Database, part, stop), error => error is not null)
                    is { } error)
                    throw new InvalidDataException(error);
            }
        }
    }

    /// <summary>Deletes what an interrupted copy has left.</summary>
    public async Task DiscardAsync(CancellationToken stop)
    {
        if (state.Current.Staged is not { } staged)
            return;
        await sides.Target.WriteAsync(staged.Database, [["DEL", staged.Key]], stop);
        state.Current = state.Current with { Staged = null };
    }

    /// <summary>The copy is read back for its fingerprint, because the pieces of a changing key may overlap.</summary>
    private async Task PublishAsync(KeySize source, KeyName staged, KeyContent held, CancellationToken stop)
    {
        var built = await new ValuePieces(sides.Target, source with { Name = staged }, nowMs: 0, stop).DigestAsync();
        if (!built.Exists)
            throw new IOException($"{source.Name} was deleted, expired or evicted while it was copied");
        state.Written.Record(source.Name, held.Fingerprint, built.Fingerprint);
        KeyCommand rename = new([held.Exists ? "RENAME" : "RENAMENX", staged.Key, source.Name.Key]);
        var reply = (await sides.Target.SendAsync(staged.Database, [rename], stop))[0];
        if (reply.IsError || !(held.Exists || reply.Integer == 1))
        {
            throw new IOException($"could not give the copy of {source.Name} its name: "
                + (reply.IsError ? reply.Text : "the key has just appeared in the target"));
        }
    }
}
