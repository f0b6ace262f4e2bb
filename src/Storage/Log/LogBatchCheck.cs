using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ShardStore.Storage.Log;

/// <summary>Checks a batch against the index before anything is written, so that a caller's mistake costs nothing,
/// and decides for each new base whether the stream holds it: on disk that decision is fixed, because after a
/// restart the entries that it was made on may be gone.</summary>
internal sealed class LogBatchCheck(LogIndex index)
{
    private readonly Dictionary<ulong, Outlook> _outlooks = [];

    /// <summary>Before the first batch of a commit.</summary>
    public void Begin() => _outlooks.Clear();

    /// <summary>Copies the batch's operations to <paramref name="into"/>, bases decided.</summary>
    public void Resolve(ReadOnlySpan<LogOperation> operations, List<LogOperation> into)
    {
        ref var outlook = ref Unsafe.NullRef<Outlook>();
        var stream = 0UL;
        foreach (ref readonly var operation in operations)
        {
            // Operations of one stream mostly follow each other.
            if (Unsafe.IsNullRef(ref outlook) || operation.Stream != stream)
                outlook = ref OutlookOf(stream = operation.Stream);
            into.Add(Resolve(operation, ref outlook, into));
        }
    }

    private LogOperation Resolve(in LogOperation operation, ref Outlook outlook, List<LogOperation> before)
    {
        switch (operation.Type)
        {
            case LogRecordType.Entry:
                CheckPosition(operation, outlook);
                outlook.Last = operation.Position;
                break;
            case LogRecordType.Drop:
                outlook = default;
                break;
            case LogRecordType.Reset:
                var holds = TryGetTag(before, operation, outlook, out var tag) && tag == operation.Tag;
                if (!holds)
                    outlook = new Outlook { Last = operation.Position };
                (outlook.Base, outlook.BaseTag) = (operation.Position, operation.Tag);
                return holds ? operation with { Type = LogRecordType.Compact } : operation;
        }
        return operation;
    }

    private static void CheckPosition(in LogOperation operation, in Outlook outlook)
    {
        if (operation.Position <= outlook.Base || operation.Position > outlook.Last + 1)
            throw new ArgumentException($"stream {operation.Stream}: position {operation.Position} cannot be "
                + $"appended; it must be {outlook.Base + 1} to {outlook.Last + 1}");
    }

    private bool TryGetTag(List<LogOperation> before, in LogOperation wanted, in Outlook outlook, out ulong tag)
    {
        tag = outlook.BaseTag;
        if (wanted.Position == outlook.Base)
            return true;
        if (wanted.Position < outlook.Base || wanted.Position > outlook.Last)
            return false;
        // The last one written to a position that still exists is the one in force.
        for (var i = before.Count - 1; i >= 0; i--)
        {
            var operation = before[i];
            if (operation.Type != LogRecordType.Entry || operation.Stream != wanted.Stream
                || operation.Position != wanted.Position)
                continue;
            tag = operation.Tag;
            return true;
        }
        tag = 0;
        return outlook.IsFromIndex && index.Find(wanted.Stream)!.TryGetTag(wanted.Position, out tag);
    }

    private ref Outlook OutlookOf(ulong stream)
    {
        ref var outlook = ref CollectionsMarshal.GetValueRefOrAddDefault(_outlooks, stream, out var isKnown);
        if (!isKnown && index.Find(stream) is { } found)
            outlook = new Outlook
            {
                Base = found.BasePosition,
                BaseTag = found.BaseTag,
                Last = found.Last,
                IsFromIndex = true,
            };
        return ref outlook;
    }

    /// <summary>A stream as it will be after the operations checked so far.</summary>
    private struct Outlook
    {
        public ulong Base;
        public ulong BaseTag;
        public ulong Last;

        /// <summary>Positions that the batch has not written are as the index has them.</summary>
        public bool IsFromIndex;
    }
}
