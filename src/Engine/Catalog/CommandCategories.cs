namespace ShardStore.Engine;

/// <summary>The ACL categories of Redis, in the order in which ACL CAT lists them.</summary>
[Flags]
public enum CommandCategories
{
    None = 0,
    Keyspace = 1 << 0,
    Read = 1 << 1,
    Write = 1 << 2,
    Set = 1 << 3,
    SortedSet = 1 << 4,
    List = 1 << 5,
    Hash = 1 << 6,
    String = 1 << 7,
    Bitmap = 1 << 8,
    HyperLogLog = 1 << 9,
    Geo = 1 << 10,
    Stream = 1 << 11,
    PubSub = 1 << 12,
    Admin = 1 << 13,
    Fast = 1 << 14,
    Slow = 1 << 15,
    Blocking = 1 << 16,
    Dangerous = 1 << 17,
    Connection = 1 << 18,
    Transaction = 1 << 19,
    Scripting = 1 << 20,
    Json = 1 << 21,
    Bloom = 1 << 22,
}

public static class CategoryNames
{
    private static readonly (string Name, CommandCategories Category)[] s_names =
        [.. Enum.GetValues<CommandCategories>().Skip(1).Select(one => (one.ToString().ToLowerInvariant(), one))];

    public static IEnumerable<string> All => s_names.Select(pair => pair.Name);

    /// <summary>Returns <see cref="CommandCategories.None"/> for an unknown name.</summary>
    public static CommandCategories Find(string name) =>
        s_names.FirstOrDefault(pair => pair.Name.Equals(name, StringComparison.OrdinalIgnoreCase)).Category;

    public static List<string> Of(CommandCategories categories) =>
        [.. s_names.Where(pair => (categories & pair.Category) != 0).Select(pair => pair.Name)];
}
