namespace ShardStore.Engine;

/// <summary>A replica that waits for a new store does not apply its entries, but the store will contain their writes.
/// </summary>
public static class SkippedEntry
{
    /// <summary>Holds the keys that applying the entry would have held.</summary>
    public static void HoldKeys(ulong index, ReadOnlySpan<byte> payload, IKeyHolds holds)
    {
        if (EntryCodec.KindOf(payload) != ShardEntryKind.Commands)
            return;
        var reader = new EntryReader(index, payload);
        int[] ends = [];
        for (var i = 0; i < reader.Count; i++)
        {
            var arguments = reader.ReadCommand(ref ends, out _);
            if (reader.Ticket.Group != 0 && ShardCommands.Table.Resolve(arguments) is { } spec)
            {
                EffectsCommand.VisitLoggedKeys(spec, arguments, (Holds: holds, reader.Ticket),
                    static (write, _, key) => write.Holds.Hold(write.Ticket, key));
            }
        }
    }
}
