using System.Reflection;

namespace ShardStore.Storage.Faster;

/// <summary>Access to members that FASTER does not expose. FASTER assumes one large store per process, and these
/// members are needed to run thousands of small ones. A missing member fails the creation of every store, so an upgrade
/// of FASTER cannot go unnoticed.</summary>
internal static class FasterInternals
{
    private const BindingFlags Any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    public static T Get<T>(object owner, string name) => (T)Field(owner, name).GetValue(owner)!;

    public static void Set(object owner, string name, object? value) => Field(owner, name).SetValue(owner, value);

    public static T Method<T>(object owner, string name) where T : Delegate =>
        (owner.GetType().GetMethod(name, Any) ?? throw new MissingMethodException(owner.GetType().Name, name))
        .CreateDelegate<T>(owner);

    public static FieldInfo Field(object owner, string name) =>
        owner.GetType().GetField(name, Any) ?? throw new MissingFieldException(owner.GetType().Name, name);
}
