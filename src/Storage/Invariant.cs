using System.Diagnostics.CodeAnalysis;

namespace ShardStore.Storage;

/// <summary>Assertions that stay enabled in release builds. A node whose state contradicts one of them must stop before
/// it stores or returns something wrong.</summary>
public static class Invariant
{
    public static void Check([DoesNotReturnIf(false)] bool holds, string rule)
    {
        if (!holds)
            Fail(rule);
    }

    [DoesNotReturn]
    private static void Fail(string rule) => throw new InvariantException(rule);
}

/// <summary>Reports a bug in ShardStore, never bad input or a failed disk.</summary>
public sealed class InvariantException(string rule) : Exception("Invariant violated: " + rule);
