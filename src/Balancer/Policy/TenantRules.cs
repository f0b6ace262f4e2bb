using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ShardStore.Balancer;

/// <summary>What happens to the requests of a tenant that exceeds its maximum rate.</summary>
public enum ExcessMode : byte
{
    [JsonStringEnumMemberName("delay")]
    Delay = 1,

    [JsonStringEnumMemberName("error")]
    Error = 2,
}

/// <summary>A named set of ACL users, with its share of the cluster. Rates are in units per second for the whole
/// cluster. <see cref="TenantChecks"/> says what is allowed.</summary>
public sealed record TenantRules
{
    /// <summary>The tenant of all users and databases that no other tenant lists. The policy may list it too.</summary>
    public const string DefaultName = "default";

    public static readonly TenantRules Default = new() { Name = DefaultName };

    public string Name { get; init; } = "";

    public ImmutableArray<string> Users { get; init; } = [];

    /// <summary>Its share of a saturated node after the reservations, and its importance for the balancer.</summary>
    public double Weight { get; init; } = 1;

    public double ReservedUnits { get; init; }

    /// <summary>0 means no limit.</summary>
    public double UnitsMax { get; init; }

    public ExcessMode Excess { get; init; } = ExcessMode.Delay;

    /// <summary>The databases whose data counts as the tenant's, whoever writes it.</summary>
    public ImmutableArray<int> Databases { get; init; } = [];

    /// <summary>Limits one replica of its databases. 0 means no limit.</summary>
    public long BytesMax { get; init; }

    [JsonIgnore]
    public bool HasDatabases => Name == DefaultName || !Databases.IsDefaultOrEmpty;

    /// <summary>The number that stands for a tenant in messages and in the load history: the FNV-1a hash of its name,
    /// so that all nodes agree on it whichever version of the policy they have. It is 0 for the default tenant.
    /// </summary>
    public static int IdOf(string name) => name == DefaultName ? 0
        : Math.Max(1, (int)(name.Aggregate(2_166_136_261, (hash, c) => unchecked((hash ^ c) * 16_777_619)) >> 1));
}
