using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>A user as connections hold on to it: what it may do changes under them, with no look-up for a request.
/// Any thread.</summary>
public sealed class Account
{
    private volatile UserRights _rights;
    private volatile User _user;

    internal Account(User user, CommandTable commands)
    {
        _user = user;
        _rights = new UserRights(user, commands);
    }

    public string Name => _user.Name;
    public UserRights Rights => _rights;

    /// <summary>False: deleted or switched off, and who is logged in as this user is to go.</summary>
    public bool IsOn => _user.IsOn;

    internal User User => _user;

    internal void Change(User user, CommandTable commands)
    {
        if (ReferenceEquals(user, _user))
            return;
        _rights = user.IsOn ? new UserRights(user, commands) : UserRights.None;
        _user = user;
    }
}
