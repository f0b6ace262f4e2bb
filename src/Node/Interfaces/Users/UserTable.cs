using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>All users at one moment. Version 0: nobody has set up any.</summary>
internal sealed record UserTable(long Version, ImmutableSortedDictionary<string, User> Users)
{
    public static readonly UserTable Founding = new(0, Sorted([User.Everybody]));

    public User Default => Users.GetValueOrDefault(User.DefaultName) ?? new User(User.DefaultName);

    /// <summary>This node requires a login although the users that the cluster has stored do not.</summary>
    public bool IsOverridden { get; init; }

    public UserTable With(User user) => this with { Users = Users.SetItem(user.Name, user) };

    public UserTable Without(string name) => this with { Users = Users.Remove(name) };

    public ImmutableSortedDictionary<string, string> Tell() =>
        Users.ToImmutableSortedDictionary(pair => pair.Key, pair => pair.Value.TellRules(), StringComparer.Ordinal);

    /// <summary>Users whose rules are as before stay the same objects.</summary>
    public static UserTable Read(UserRecords records, UserTable before) => new(records.Version, Sorted(
        records.Rules.Select(pair => before.Users.GetValueOrDefault(pair.Key) is { } known
            && known.TellRules() == pair.Value ? known : UserRules.Read(pair.Key, pair.Value))));

    private static ImmutableSortedDictionary<string, User> Sorted(IEnumerable<User> users) =>
        users.ToImmutableSortedDictionary(user => user.Name, user => user, StringComparer.Ordinal);
}
