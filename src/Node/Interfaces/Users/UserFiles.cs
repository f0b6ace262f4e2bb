using System.Text;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>The validated contents of --users-file and --password-file. Passwords are hashed on demand, because that
/// is slow and a restarting node should not wait for it.</summary>
internal sealed class UserFiles
{
    public const string PasswordEntry = "password";

    private const string UserEntry = "user ";
    private const int FileBytesMax = 1 << 20;

    private readonly SortedDictionary<string, string> _entries = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string[]> _rules = new(StringComparer.Ordinal);
    private readonly bool _hasUsersFile;

    private UserFiles(AccessOptions options, CommandTable commands)
    {
        _hasUsersFile = options.UsersFile is not null;
        if (options.UsersFile is { } users)
            ReadUsers(users, commands);
        var password = options.PasswordFile is { } path ? ReadPassword(path)
            : options.Password is { } text ? Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text)) : null;
        if (_rules.Count == 0 && password is null)
        {
            throw new UsageException($"--users-file '{options.UsersFile}': defines no users, so no password would be "
                + "required; add a line such as 'user default on >PASSWORD ~* &* +@all', or remove the option");
        }
        foreach (var (name, rules) in _rules)
            _entries[UserEntry + name] = string.Join(' ', rules);
        if (password is not null)
            _entries[PasswordEntry] = password;
        string[] passwords = [.. _rules.Values.SelectMany(rules => rules).Where(word => word[0] is '>' or '#' or '$')];
        Password = password ?? (passwords is [] ? null : string.Join(' ', passwords.Order(StringComparer.Ordinal)));
        LeavesDefaultOpen = password is null && !_rules.ContainsKey(User.DefaultName);
        _rules.TryAdd(User.DefaultName, User.Everybody.TellRules().Split(' '));
        if (password is not null)
            _rules[User.DefaultName] = [.. _rules[User.DefaultName], "resetpass", ">" + password];
    }

    /// <summary>Neither file mentions the default user, who then has full access without a password, as in Redis.
    /// </summary>
    public bool LeavesDefaultOpen { get; }

    /// <summary>The password, and each user's rules as they were written.</summary>
    public IReadOnlyDictionary<string, string> Entries => _entries;

    /// <summary>The default user's password, or else all passwords of the users file. Null if there is none.</summary>
    public string? Password { get; }

    /// <summary>Returns null if the options name neither a file nor a password.</summary>
    /// <exception cref="UsageException">Names the file, the line and what is wrong.</exception>
    public static UserFiles? Read(AccessOptions options, CommandTable commands) =>
        options is { UsersFile: null, PasswordFile: null, Password: null } ? null : new UserFiles(options, commands);

    /// <summary>One user of the files. Slow. Reuses the salt that the user has in <paramref name="current"/>, so that
    /// equal passwords have equal hashes.</summary>
    public User Build(string name, UserTable current) => UserRules.Apply(
        new User(name), _rules[name], known: null, out _,
        saltOf: current.Users.GetValueOrDefault(name)?.Passwords.FirstOrDefault())!;

    /// <summary>The users after a reset. A users file replaces all of them; a password file alone restores only the
    /// default user. Slow.</summary>
    public UserTable Overwrite(UserTable current) => _rules.Keys.Aggregate(
        _hasUsersFile ? current with { Users = current.Users.Clear() } : current,
        (table, name) => table.With(Build(name, current)));

    /// <summary>Whether the absence of an entry means that it was removed.</summary>
    public bool Covers(string entry) => entry == PasswordEntry ? _entries.ContainsKey(entry) : _hasUsersFile;

    /// <summary>Applies the named entries and nothing else. Returns null if that changes no user. Slow.</summary>
    public UserTable? Apply(string[] entries, UserTable current)
    {
        var next = current;
        foreach (var name in entries.Where(entry => entry != PasswordEntry).Select(entry => entry[UserEntry.Length..]))
        {
            // Without its line, the default user would need no password.
            if (_entries.ContainsKey(UserEntry + name))
                next = next.With(Build(name, current));
            else if (name != User.DefaultName)
                next = next.Without(name);
        }
        if (_entries.ContainsKey(PasswordEntry))
        {
            var source = entries.Contains(PasswordEntry) ? Build(User.DefaultName, current) : current.Default;
            next = next.With(
                next.Default with { NeedsNoPassword = source.NeedsNoPassword, Passwords = source.Passwords });
        }
        return next.Tell().SequenceEqual(current.Tell()) ? null : next;
    }

    /// <summary>Adds the users of the files that do not exist yet. Slow.</summary>
    public UserTable AddMissing(UserTable current) => _rules.Keys.Where(name => !current.Users.ContainsKey(name))
        .Aggregate(current, (table, name) => table.With(Build(name, current)));

    /// <summary>The names of the users that are not as the files say. Slow.</summary>
    public string[] Differences(UserTable current)
    {
        var wanted = Overwrite(current).Users;
        if (!_hasUsersFile)
        {
            // A password file says nothing about permissions or further passwords.
            var password = wanted[User.DefaultName].Passwords[0];
            return current.Default is { IsOn: true } user && user.Passwords.Any(password.IsSame)
                ? [] : [User.DefaultName];
        }
        return [.. wanted.Keys.Union(current.Users.Keys).Order(StringComparer.Ordinal).Where(
            name => Normalize(wanted.GetValueOrDefault(name)) != Normalize(current.Users.GetValueOrDefault(name)))];
    }

    private static string? Normalize(User? user) => user is null ? null : (user with
    {
        Passwords = [.. user.Passwords.OrderBy(password => password.Hash, StringComparer.Ordinal)],
    }).TellRules();

    private void ReadUsers(string path, CommandTable commands)
    {
        var (number, length) = (0, 0);
        foreach (var line in ReadFile("users-file", path).Split('\n'))
        {
            number++;
            var words = line.Split([' ', '\t', '\r'], StringSplitOptions.RemoveEmptyEntries);
            if (words.Length == 0 || words[0].StartsWith('#'))
                continue;
            if (words is not ["user", var name, .. var rules])
                throw Invalid(path, number, "a line must be empty or begin with 'user' and a name");
            if (!_rules.TryAdd(name, rules))
                throw Invalid(path, number, $"user '{name}' is defined twice");
            var user = UserRules.Apply(new User(name), rules, commands, out var error, StoredPassword.ForValidation)
                ?? throw Invalid(path, number, error!);
            length += name.Length + user.TellRules().Length;
        }
        if (length > UserRecords.LengthMax)
        {
            throw new UsageException(
                $"--users-file '{path}': has {length} characters of rules; the limit is {UserRecords.LengthMax}");
        }
    }

    private static string ReadPassword(string path)
    {
        var password = ReadFile("password-file", path).TrimEnd('\r', '\n');
        return password.Length > 0 && !password.Contains('\n', StringComparison.Ordinal) ? password
            : throw new UsageException($"--password-file '{path}': must contain exactly one line, the password");
    }

    private static UsageException Invalid(string path, int line, string problem) =>
        new($"--users-file '{path}', line {line}: {User.Display(problem)}");

    private static string ReadFile(string setting, string path)
    {
        try
        {
            var length = new FileInfo(path).Length;
            if (length > FileBytesMax)
                throw new UsageException($"--{setting} '{path}': has {length} bytes; the limit is {FileBytesMax}");
            // The command-line tools drop a byte order mark too when they read the same password file.
            ReadOnlySpan<byte> bytes = File.ReadAllBytes(path);
            var mark = Encoding.UTF8.Preamble;
            return Encoding.Latin1.GetString(bytes.StartsWith(mark) ? bytes[mark.Length..] : bytes);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"--{setting} '{path}': cannot be read: {e.Message}");
        }
    }
}
