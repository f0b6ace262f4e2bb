using System.Reflection;
using FASTER.core;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Faster;

/// <summary>The memory of a log. FASTER leaves it to the collector, which keeps it until it needs room itself: a node
/// that has given a shard away would look as full as before, and be made to give up the next one.</summary>
internal static class LogPages
{
    /// <summary>Pinned arrays, which FASTER shows to nobody.</summary>
    public static byte[][] Of(FasterKV<SpanByte, SpanByte> faster) =>
        [.. ((byte[]?[])Field(Field(faster, "hlog"), "values")).OfType<byte[]>()];

    /// <summary>Once nothing reads or writes them. On another thread, since it takes longer than a turn may.</summary>
    public static void GiveBack(byte[][] pages) =>
        ThreadPool.QueueUserWorkItem(static all => Array.ForEach(all, LibC.GiveBack), pages, preferLocal: false);

    private static object Field(object owner, string name) =>
        owner.GetType().GetField(name, BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(owner)
        ?? throw new MissingFieldException(owner.GetType().Name, name);
}
