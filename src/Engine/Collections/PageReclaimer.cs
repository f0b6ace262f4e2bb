using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Deletes the pages of a deleted collection in bounded steps. Page 0 of the collection holds the stack of
/// pages that remain to be visited, each as its number (varint) and height (u8). That record has already expired, so
/// the leader finds it like an expired key, and every expiry entry that names it takes one step.</summary>
internal static class PageReclaimer
{
    private const long AlreadyExpiredMs = 1;

    public static void Schedule(Keyspace keys, CollectionId id, ReadOnlySpan<CountedTree> trees)
    {
        List<(long, int)> stack = [];
        foreach (var tree in trees)
            PushChildren(stack, tree.Root);
        Store(keys, id, stack);
    }

    public static void Step(Keyspace keys, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored, int pagesMax)
    {
        List<(long, int)> stack = [];
        for (var at = 0; at < stored.Length;)
            stack.Add((Varint.Read(stored, ref at), stored[at++]));
        var (pages, inner) = (new CollectionPages { Keys = keys, Id = CollectionId.OfKey(key) }, new TreePage());
        for (var deleted = 0; deleted < pagesMax && stack.Count > 0; deleted++)
        {
            var (number, height) = stack[^1];
            stack.RemoveAt(stack.Count - 1);
            if (height > 0)
            {
                pages.Read(number, inner);
                PushChildren(stack, inner);
            }
            pages.Delete(number);
        }
        Store(keys, pages.Id, stack);
    }

    private static void PushChildren(List<(long, int)> stack, TreePage page)
    {
        for (var i = 0; !page.IsLeaf && i < page.Count; i++)
            stack.Add((page.ChildAt(i), page.Height - 1));
    }

    private static void Store(Keyspace keys, CollectionId id, List<(long Number, int Height)> stack)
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
    }
}
