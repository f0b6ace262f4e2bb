namespace ShardStore.Engine;

/// <summary>What COMMAND says about a command, and what the dispatcher decides by.</summary>
[Flags]
public enum CommandFlags
{
    None = 0,
    Write = 1 << 0,
    ReadOnly = 1 << 1,
    DenyOutOfMemory = 1 << 2,
    Admin = 1 << 3,
    PubSub = 1 << 4,
    NoScript = 1 << 5,
    Loading = 1 << 6,
    Stale = 1 << 7,
    Fast = 1 << 8,
    /// <summary>Allowed before AUTH.</summary>
    NoAuthentication = 1 << 9,
    /// <summary>Refused between MULTI and EXEC.</summary>
    NoMulti = 1 << 10,
    /// <summary>Acts at once between MULTI and EXEC instead of being queued.</summary>
    NotQueued = 1 << 11,
    /// <summary>Sent to every shard that the node leads.</summary>
    AllShards = 1 << 12,
    Blocking = 1 << 13,
    /// <summary>Reads or deletes keys that it does not name, so a user needs permission for all keys.</summary>
    ArbitraryKeys = 1 << 15,

    /// <summary>Rewrites or copies the value of its first key, which is slow if that value is large.</summary>
    Rewrites = 1 << 16,

    /// <summary>Its work depends on the size of a collection, so it runs within a <see cref="WorkBudget"/>.</summary>
    Metered = 1 << 24,

    /// <summary>May contain a password, so its arguments are never logged or displayed.</summary>
    Secret = 1 << 17,

    /// <summary>A Redis command that is recognized only to explain why it is refused. ACL rules may name it, but
    /// COMMAND does not list it.</summary>
    Unsupported = 1 << 18,

    /// <summary>Reports how its key has been used, which only the key's leader knows.</summary>
    ReportsUsage = 1 << 22,

    /// <summary>Runs Lua code, so whether it writes is known only afterwards.</summary>
    Script = 1 << 26,
    /// <summary>An argument may be the number of a database.</summary>
    NamesDatabase = 1 << 27,

    /// <summary>Its keys are independent, and its sender divides them again after a split. If it writes, it requires
    /// the operator's role, because it can store values that no other command could.</summary>
    Bulk = 1 << 28,

    /// <summary>Used within a node. Clients cannot call it, and COMMAND does not list it.</summary>
    Internal = 1 << 14,
}
