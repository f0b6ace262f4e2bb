using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>What the tenants of a policy may say. Every error names the field by its path.</summary>
public static class TenantChecks
{
    /// <summary>Bounds the series of the load history and the labels of the metrics.</summary>
    public const int TenantsMax = 256;

    public const int DatabasesMax = 50;

    private const int UsersMax = 2048;
    private const int NameMax = 64;
    private const int UserNameMax = 128;
    private const double WeightMin = 0.01;
    private const double WeightMax = 1000;
    private const double RateMax = 1e12;

    /// <exception cref="PolicyException">A field is not allowed, or contradicts another one.</exception>
    public static void Check(ImmutableArray<TenantRules> tenants)
    {
        if (tenants.Length > TenantsMax)
            throw new PolicyException("$.tenants", $"has {tenants.Length} tenants; the limit is {TenantsMax}");
        var (names, users) = (new Dictionary<int, string>(), new Dictionary<string, string>());
        var databases = new Dictionary<int, string>();
        for (var i = 0; i < tenants.Length; i++)
        {
            var path = $"$.tenants[{i}]";
            CheckName($"{path}.name", tenants[i].Name, names);
            CheckUsers($"{path}.users", tenants[i], users);
            CheckRates(path, tenants[i]);
            CheckStorage(path, tenants[i], databases);
        }
        if (users.Count > UsersMax)
            throw new PolicyException("$.tenants", $"has {users.Count} users in all tenants; the limit is {UsersMax}");
    }

    private static void CheckName(string path, string? name, Dictionary<int, string> names)
    {
        if (name is not { Length: > 0 and <= NameMax } || !name.All(c => char.IsLetterOrDigit(c) || "-_.".Contains(c)))
        {
            throw new PolicyException(
                path, $"'{name}' is not allowed; use 1 to {NameMax} letters, digits, hyphens, underscores and dots");
        }
        var id = TenantRules.IdOf(name);
        if (!names.TryAdd(id, name))
        {
            throw new PolicyException(path, names[id] == name ? $"'{name}' is listed twice; keep only one of them"
                : $"'{name}' has the same hash as '{names[id]}'; choose another name");
        }
    }

    private static void CheckUsers(string path, TenantRules tenant, Dictionary<string, string> owners)
    {
        if (tenant.Users.IsDefault || (tenant.Users.IsEmpty && tenant.Name != TenantRules.DefaultName))
            throw new PolicyException(path, "is empty; list the ACL users that belong to the tenant");
        for (var i = 0; i < tenant.Users.Length; i++)
        {
            var user = tenant.Users[i];
            if (user is not { Length: > 0 and <= UserNameMax } || user.Any(c => c == ' ' || char.IsControl(c)))
            {
                throw new PolicyException(
                    $"{path}[{i}]", $"'{user}' is not a user name; use 1 to {UserNameMax} characters without spaces");
            }
            if (!owners.TryAdd(user, tenant.Name))
                throw new PolicyException($"{path}[{i}]", $"'{user}' already belongs to the tenant '{owners[user]}'");
        }
    }

    private static void CheckRates(string path, TenantRules tenant)
    {
        if (tenant.Weight is not (>= WeightMin and <= WeightMax))
        {
            throw new PolicyException(
                $"{path}.weight", $"{tenant.Weight} is out of range; it must be from {WeightMin} to {WeightMax}");
        }
        CheckRate($"{path}.reservedUnits", tenant.ReservedUnits);
        CheckRate($"{path}.unitsMax", tenant.UnitsMax);
        if (tenant.UnitsMax > 0 && tenant.ReservedUnits > tenant.UnitsMax)
        {
            throw new PolicyException($"{path}.reservedUnits",
                $"{tenant.ReservedUnits} is above unitsMax {tenant.UnitsMax}; it must be at most that");
        }
        if (!Enum.IsDefined(tenant.Excess))
            throw new PolicyException($"{path}.excess", $"{tenant.Excess} is not allowed; use delay or error");
    }

    private static void CheckRate(string path, double rate)
    {
        if (rate is not (0 or (>= 1 and <= RateMax)))
            throw new PolicyException(path, $"{rate} is out of range; use 1 to {RateMax} units/s, or 0 for none");
    }

    private static void CheckStorage(string path, TenantRules tenant, Dictionary<int, string> owners)
    {
        if (tenant.Databases.IsDefault)
            throw new PolicyException($"{path}.databases", "must be a list");
        for (var i = 0; i < tenant.Databases.Length; i++)
        {
            var (database, here) = (tenant.Databases[i], $"{path}.databases[{i}]");
            if (database is < 0 or >= DatabasesMax)
                throw new PolicyException(here, $"{database} is not a database; use 0 to {DatabasesMax - 1}");
            if (!owners.TryAdd(database, tenant.Name))
                throw new PolicyException(here, $"{database} already belongs to the tenant '{owners[database]}'");
        }
        if (tenant.BytesMax < 0)
            throw new PolicyException($"{path}.bytesMax", $"{tenant.BytesMax} is negative; use 0 for no limit");
        if (tenant.BytesMax > 0 && tenant.Databases.IsEmpty && tenant.Name != TenantRules.DefaultName)
            throw new PolicyException($"{path}.bytesMax", "limits the tenant's databases; list them in databases");
    }
}
