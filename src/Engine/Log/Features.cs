using System.Collections.Immutable;
using System.Reflection;

namespace ShardStore.Engine;

/// <summary>Something that an older release cannot read, or would apply differently.</summary>
/// <param name="Level">The <see cref="CommandLevel"/> that enables it.</param>
/// <param name="Description">The sentence that <c>ctl upgrade status</c> shows while the feature waits.</param>
public sealed record Feature(int Level, string Description)
{
    /// <param name="level">The level of the log entry that is being applied, or else that of the cluster.</param>
    public bool IsEnabledAt(int level) => level >= Level;
}

/// <summary>Every feature that waits for <c>ctl upgrade finalize</c>. No other code may name a level above
/// <see cref="CommandLevel.Automatic"/>, so this list is complete.</summary>
public static class Features
{
    public static Feature ReleaseCheck { get; } = new(
        CommandLevel.Release13, "Nodes of older releases are rejected when they connect or open a data directory.");

    public static ImmutableArray<Feature> All { get; } =
    [
        .. typeof(Features).GetProperties(BindingFlags.Public | BindingFlags.Static)
            .Where(property => property.PropertyType == typeof(Feature))
            .Select(property => (Feature)property.GetValue(null)!),
    ];
}
