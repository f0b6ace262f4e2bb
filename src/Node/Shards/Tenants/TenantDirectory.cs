using System.Collections.Immutable;
using System.Text;
using ShardStore.Balancer;

namespace ShardStore.Node.Shards.Tenants;

/// <summary>Finds the tenant of a user, a database or an id. Whatever it does not know belongs to the default tenant.
/// It is immutable, and every change of the policy replaces it.</summary>
public sealed class TenantDirectory
{
    public const int Capacity = TenantChecks.TenantsMax + 1;

    private readonly Dictionary<string, Tenant> _byUser = [];
    private readonly Dictionary<int, Tenant> _byId = [];
    private readonly Tenant?[] _byDatabase = new Tenant?[TenantChecks.DatabasesMax];

    internal TenantDirectory(ImmutableArray<Tenant> all, bool hasTenants)
    {
        (All, HasTenants) = (all, hasTenants);
        foreach (var tenant in all)
        {
            _byId[tenant.Id] = tenant;
            foreach (var user in tenant.Rules.Users)
                _byUser[Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(user))] = tenant;
            foreach (var database in tenant.Rules.Databases)
                _byDatabase[database] = tenant;
        }
    }

    /// <summary>The default tenant, and then the others in the order of the policy.</summary>
    public ImmutableArray<Tenant> All { get; }

    public Tenant Default => All[0];

    /// <summary>Whether the policy lists any. If not, nothing reads the meters.</summary>
    public bool HasTenants { get; }

    /// <param name="user">As an account has it, with one character per byte.</param>
    public Tenant OfUser(string user) => _byUser.TryGetValue(user, out var tenant) ? tenant : Default;

    public Tenant OfDatabase(int database) =>
        ((uint)database < _byDatabase.Length ? _byDatabase[database] : null) ?? Default;

    public Tenant? Find(int id) => _byId.TryGetValue(id, out var tenant) ? tenant : null;
}

/// <summary>Holds the current directory of a node. Any thread may read it.</summary>
public sealed class TenantRegistry
{
    public TenantDirectory Directory
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    } = new([new Tenant(0, TenantRules.Default)], hasTenants: false);

    /// <summary>One thread at a time. The rules have passed <see cref="TenantChecks"/>.</summary>
    public void Update(ImmutableArray<TenantRules> listed)
    {
        var old = Directory;
        var all = listed.Append(TenantRules.Default).DistinctBy(rules => rules.Name)
            .OrderBy(rules => rules.Name != TenantRules.DefaultName)
            .Select(rules => (Rules: rules, Known: old.Find(TenantRules.IdOf(rules.Name)))).ToArray();
        var free = new Queue<int>(
            Enumerable.Range(0, TenantDirectory.Capacity).Except(all.Select(each => each.Known?.Index ?? 0)));
        foreach (var (rules, known) in all)
            known?.Rules = rules;
        Directory = new TenantDirectory(
            [.. all.Select(each => each.Known ?? new Tenant(free.Dequeue(), each.Rules))], !listed.IsEmpty);
    }
}
