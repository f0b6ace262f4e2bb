namespace ShardStore.Storage;

/// <summary>Assigns two key spaces to each numbered database, for its keys and its deadlines. Those of database 0 are
/// <see cref="KeySpace.User"/> and <see cref="KeySpace.Deadline"/>, so its records are the same as in the releases that
/// had no other database. All databases share the remaining spaces.</summary>
public static class Databases
{
    /// <summary>A stored key has seven bits for its space.</summary>
    public const int CountMax = 50;

    internal const KeySpace LastSpace = KeySpace.Numbered + (2 * (CountMax - 1)) - 1;

    public static KeySpace KeysOf(int database) =>
        database == 0 ? KeySpace.User : (KeySpace)((int)KeySpace.Numbered + (2 * (database - 1)));

    public static KeySpace DeadlinesOf(int database) => database == 0 ? KeySpace.Deadline : KeysOf(database) + 1;

    extension(KeySpace space)
    {
        /// <summary>The space that has the same purpose in database 0.</summary>
        public KeySpace Kind =>
            space < KeySpace.Numbered ? space : ((int)space & 1) == 0 ? KeySpace.User : KeySpace.Deadline;

        /// <summary>It is 0 for a shared space.</summary>
        public int Database => space < KeySpace.Numbered ? 0 : ((space - KeySpace.Numbered) / 2) + 1;

        public bool IsShared => space.Kind is not (KeySpace.User or KeySpace.Deadline);

        /// <summary>The space that has the same purpose in another database.</summary>
        public KeySpace In(int database) =>
            space.IsShared ? space : space.Kind == KeySpace.User ? KeysOf(database) : DeadlinesOf(database);
    }
}

/// <summary>The keys of a database, including expired ones that have not been deleted yet, and how many of them have an
/// expiry time.</summary>
public readonly record struct KeyCounts(long Keys, long Expiring)
{
    public KeyCounts Plus(long keys, long expiring) => new(Keys + keys, Expiring + expiring);
}
