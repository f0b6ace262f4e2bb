using System.Collections.Frozen;
using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>The users that connections log in as. Read by any thread; changed by one at a time.</summary>
public sealed class Accounts
{
    private readonly CommandTable _commands;
    private volatile FrozenDictionary<string, Account> _byName;
    private volatile UserTable _table;
    private volatile TaskCompletionSource _changes = NewSignal();

    internal Accounts(UserTable table, CommandTable commands)
    {
        (_table, _commands) = (table, commands);
        _byName = table.Users.ToFrozenDictionary(
            pair => pair.Key, pair => new Account(pair.Value, commands), StringComparer.Ordinal);
    }

    /// <summary>Some have other rights now, or are gone. On the thread that changes them.</summary>
    public event Action? Changed;

    /// <summary>The user of connections that have not logged in, where that needs no password; else null.</summary>
    public Account? Open => _byName[User.DefaultName] is { User.IsOpen: true } open ? open : null;

    public long Version => _table.Version;

    internal UserTable Table => _table;

    public Account? Find(string name) => _byName.GetValueOrDefault(name);

    internal void Change(UserTable table)
    {
        var before = _byName;
        var accounts = new Dictionary<string, Account>(StringComparer.Ordinal);
        foreach (var (name, user) in table.Users)
        {
            var account = before.GetValueOrDefault(name) ?? new Account(user, _commands);
            account.Change(user, _commands);
            accounts[name] = account;
        }
        accounts.TryAdd(User.DefaultName, new Account(new User(User.DefaultName), _commands));
        foreach (var (name, account) in before)
        {
            if (!accounts.ContainsKey(name))
                account.Change(account.User with { IsOn = false }, _commands);
        }
        _byName = accounts.ToFrozenDictionary(StringComparer.Ordinal);
        Changed?.Invoke();
        // Last, because whoever waits for this version replies OK as soon as it appears.
        _table = table;
        Interlocked.Exchange(ref _changes, NewSignal()).SetResult();
    }

    /// <summary>False when that version has not come in time.</summary>
    internal async Task<bool> HasAsync(long version, TimeSpan patience)
    {
        using var limit = new CancellationTokenSource(patience);
        while (true)
        {
            var next = _changes.Task;
            if (Version >= version)
                return true;
            try
            {
                await next.WaitAsync(limit.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                return false;
            }
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
