using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Node.Tests.Users;

/// <summary>Which roles of the admin API the rules about a user give.</summary>
public sealed class AdminRightsTests
{
    [Theory]
    [InlineData("+@all", AdminRoles.All)]
    [InlineData("+@all db=1", AdminRoles.View | AdminRoles.Operate)]
    [InlineData("+@admin", AdminRoles.All)]
    [InlineData("+admin", AdminRoles.All)]
    [InlineData("+admin|view", AdminRoles.View)]
    [InlineData("+ADMIN|View", AdminRoles.View)]
    [InlineData("+admin|operate", AdminRoles.View | AdminRoles.Operate)]
    [InlineData("+admin|backup", AdminRoles.View | AdminRoles.Backup)]
    [InlineData("+@all -@dangerous", AdminRoles.None)]
    [InlineData("+@all -admin", AdminRoles.None)]
    [InlineData("+@all -admin|operate", AdminRoles.View | AdminRoles.Backup)]
    [InlineData("-@all +@read +@write +acl", AdminRoles.None)]
    [InlineData("+get (+admin|view) (+admin|backup ~*)", AdminRoles.View | AdminRoles.Backup)]
    public void Rules_give_roles(string rules, AdminRoles roles)
    {
        var user = UserRules.Apply(new User("ops"), rules.Split(' '), AllCommands.Table, out var error);
        Assert.Null(error);
        Assert.Equal(roles, RightsOf(user!).AdminRoles);
        Assert.Equal(roles, RightsOf(UserRules.Read("ops", user!.TellRules())).AdminRoles);
    }

    [Theory]
    [InlineData("+admin|everything")]
    [InlineData("+administer")]
    public void Other_names_are_refused(string rule)
    {
        Assert.Null(UserRules.Apply(new User("ops"), [rule], AllCommands.Table, out var error));
        Assert.Equal(
            $"Error in ACL SETUSER modifier '{rule}': Unknown command or category name in ACL", error);
    }

    private static UserRights RightsOf(User user) => new(user, AllCommands.Table);
}
