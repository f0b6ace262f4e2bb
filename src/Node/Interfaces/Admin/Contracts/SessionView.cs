using System.Text.Json.Serialization;

namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET and POST /api/v1/session: as whom the caller is logged in.</summary>
public sealed record SessionView
{
    /// <summary>Null: not logged in.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public string? User { get; init; }

    /// <summary>Some of view, operate and backup.</summary>
    public IReadOnlyList<string> Roles { get; init; } = [];

    /// <summary>What a page that is logged in by its cookie sends as X-CSRF-Token with every change.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public string? Csrf { get; init; }

    public bool NeedsLogin { get; init; }
}

/// <summary>POST /api/v1/session: a page logs in, and gets a cookie. Answers a <see cref="SessionView"/>.</summary>
public sealed record SessionRequest
{
    public required string User { get; init; }
    public required string Password { get; init; }
}
