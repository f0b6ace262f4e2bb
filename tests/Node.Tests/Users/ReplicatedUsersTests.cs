using System.Collections.Immutable;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Node.Tests.Users;

/// <summary>Users as part of the cluster's own state.</summary>
public sealed class ReplicatedUsersTests
{
    private static readonly ImmutableSortedDictionary<string, string> s_rules =
        ImmutableSortedDictionary<string, string>.Empty.Add("default", "off").Add("app", "on nopass ~a* +get");

    [Fact]
    public void Of_two_changes_at_once_one_is_refused()
    {
        var cluster = new TestCluster();
        Assert.Null(cluster.State.Users);
        Assert.Equal(new MetaResult(true, "", 1), cluster.Apply(new SetUsers(s_rules, Replaces: 0)));
        var second = cluster.Apply(new SetUsers(s_rules.Remove("app"), Replaces: 0));
        Assert.Equal(new MetaResult(false, "version 0: the users are now at version 1", 1), second);
        Assert.Equal(["app", "default"], cluster.State.Users!.Rules.Keys);
    }

    [Fact]
    public void A_store_brings_them_back()
    {
        var cluster = new TestCluster();
        cluster.Apply(new SetUsers(s_rules, Replaces: 0));
        var loaded = MetaState.Load(cluster.Store).Users!;
        Assert.Equal((1, "on nopass ~a* +get"), (loaded.Version, loaded.Rules["app"]));
    }

    [Fact]
    public void More_than_a_message_between_nodes_takes_is_refused()
    {
        var cluster = new TestCluster();
        var rules = s_rules.SetItem("app", "on " + new string('x', UserRecords.LengthMax));
        var result = cluster.Apply(new SetUsers(rules, Replaces: 0));
        Assert.False(result.Ok);
        Assert.Contains($"the limit is {UserRecords.LengthMax}", result.Error);
        Assert.Null(cluster.State.Users);
    }

    [Fact]
    public void Rules_say_the_same_after_they_are_written_and_read()
    {
        string[] words =
        [
            "on", ">one", ">two", "~a*", "%R~b*", "%W~c*", "&news*", "+@read", "-get", "+client|id", "+select|0",
            "(+set ~x*)", "(+@all -@dangerous ~* &*)",
        ];
        var user = UserRules.Apply(new User("app"), words, AllCommands.Table, out var error)!;
        Assert.Null(error);
        var again = UserRules.Read("app", user.TellRules());
        Assert.Equal(user.TellRules(), again.TellRules());
        Assert.Equal(2, again.Passwords.Length);
        Assert.Equal("-@all +@read -get +client|id +select|0", again.Root.TellCommands());
    }

    /// <summary>A later release may have commands and words that this one does not know.</summary>
    [Fact]
    public void Unknown_commands_of_another_release_leave_the_rest_in_force_and_unknown_words_nothing()
    {
        var user = UserRules.Read("app", "on ~* -@all +get +news.command");
        Assert.Equal("-@all +get +news.command", user.Root.TellCommands());
        Assert.False(UserRules.Read("app", "on ~* +@all =word").IsOn);
    }
}
