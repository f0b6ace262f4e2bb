namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET and POST /api/v1/settings: the values of CONFIG SET that are stored in the cluster.</summary>
public sealed record SettingsView(IReadOnlyDictionary<string, string> Settings);

/// <summary>POST /api/v1/versions: every later write to one of the slots gets at least this key version.</summary>
public sealed record VersionFloorRequest(ulong Floor, int FirstSlot, int LastSlot);
