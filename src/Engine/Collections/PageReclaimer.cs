using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Deletes the pages of a deleted collection in bounded steps. Page 0 of the collection holds the stack of
/// pages that remain to be visited, each as its number (varint) and height (u8). That record has already expired, so
/// the leader finds it like an expired key, and every expiry entry that names it takes one step.</summary>
internal static class PageReclaimer
{
    public const long AlreadyExpiredMs = 1;

    /// <summary>Pages other than the last ones of a tree are rarely smaller.</summary>
    private const int UsualPageBytesMin = TreePage.BytesMax / 2;

    public static void Schedule(Keyspace keys, CollectionPages pages, ReadOnlySpan<CountedTree> trees)
    {
        List<(long, int)> stack = [];
        foreach (var tree in trees)
            PushChildren(stack, tree.Root);
        // The number of pages is not stored, and their last number also counts those that have been freed.
        var count = Math.Max(stack.Count, Math.Min(pages.LastNumber, pages.Bytes / UsualPageBytesMin));
        var bytes = Store(keys, pages.Id, stack) + pages.Bytes + (count * CollectionId.KeyBytes);
        keys.Abandoned?.Add(pages.Id, bytes);
        keys.Transaction?.OnAbandoned(pages.Id, bytes);
    }

    public static void Step(Keyspace keys, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored, int pagesMax)
    {
        if (keys.Budget.IsLimited && !keys.Store.IsInMemory)
            WorkBudget.Exceed();
        List<(long, int)> stack = [];
        PushStored(stack, stored);
        var (pages, inner) = (new CollectionPages { Keys = keys, Id = CollectionId.OfKey(key) }, new TreePage());
        var abandoned = keys.Abandoned!;
        var freed = abandoned.BeforeDelete(pages.Id, TreePage.Unnumbered, height: 0);
        for (var deleted = 0; deleted < pagesMax && stack.Count > 0; deleted++)
        {
            var (number, height) = stack[^1];
            stack.RemoveAt(stack.Count - 1);
            if (height > 0)
            {
                pages.Read(number, inner, ValueRange.All);
                PushChildren(stack, inner);
            }
            freed += abandoned.BeforeDelete(pages.Id, number, height);
            pages.Delete(number);
        }
        freed -= Store(keys, pages.Id, stack);
        abandoned.Subtract(pages.Id, freed);
    }

    /// <summary>Adds the pages that an inner page or the stack refers to.</summary>
    public static void ReadChildren(IRecordReader store, CollectionId id, long number, List<(long, int)> into)
    {
        var (record, inner) = (new RecordBuffer(), new TreePage());
        if (!store.TryRead(KeySpace.Page, id.KeyOf(number, stackalloc byte[CollectionId.KeyBytes]), record))
            return;
        if (number == TreePage.Unnumbered)
        {
            PushStored(into, record.Value);
            return;
        }
        inner.Decode(record.Value, number);
        PushChildren(into, inner);
    }

    private static void PushStored(List<(long, int)> stack, ReadOnlySpan<byte> stored)
    {
        for (var at = 0; at < stored.Length;)
            stack.Add((Varint.Read(stored, ref at), stored[at++]));
    }

    private static void PushChildren(List<(long, int)> stack, TreePage page)
    {
        for (var i = 0; !page.IsLeaf && i < page.Count; i++)
            stack.Add((page.ChildAt(i), page.Height - 1));
    }

    /// <summary>Returns the size of the record.</summary>
    private static int Store(Keyspace keys, CollectionId id, List<(long Number, int Height)> stack)
    {
        var key = id.KeyOf(TreePage.Unnumbered, stackalloc byte[CollectionId.KeyBytes]);
        var stored = new byte[stack.Sum(static page => Varint.SizeOf(page.Number) + 1)];
        var at = 0;
        foreach (var (number, height) in stack)
        {
            Varint.Write(stored, ref at, number);
            stored[at++] = (byte)height;
        }
        if (stack.Count == 0)
            keys.DeleteRecord(KeySpace.Page, key);
        else
            keys.PutRecord(KeySpace.Page, key, stored, AlreadyExpiredMs);
        return stack.Count == 0 ? 0 : key.Length + stored.Length;
    }
}
