using System.Net;

namespace ShardStore.Node;

/// <summary>What a node encrypts, and with what.</summary>
public sealed record TlsOptions
{
    /// <summary>Where clients connect with TLS; null: nowhere. The plain address itself turns that one into it.
    /// </summary>
    public IPEndPoint? Listen { get; init; }

    /// <summary>The same for the standalone port. It requires <see cref="Listen"/>.</summary>
    public IPEndPoint? StandaloneListen { get; init; }

    /// <summary>The port in redirects for TLS clients.</summary>
    public int AnnouncePort { get; init; }

    /// <summary>Certificate of this node, with those between it and its authority: PEM, or PFX with the key.</summary>
    public string? CertFile { get; init; }

    /// <summary>Its key (PEM); null: it is in <see cref="CertFile"/>.</summary>
    public string? KeyFile { get; init; }

    /// <summary>Holds the password of the key; null: it has none.</summary>
    public string? KeyPasswordFile { get; init; }

    /// <summary>Authorities (PEM) whose certificates are trusted.</summary>
    public string? CaFile { get; init; }

    /// <summary>Whether clients must show a certificate.</summary>
    public TlsDemand AuthClients { get; init; } = TlsDemand.Yes;

    /// <summary>The field of a client's certificate that names the user whom it logs in.</summary>
    public CertificateUser AuthClientsUser { get; init; }

    /// <summary>Between nodes, where both sides show a certificate. Optional: takes plain connections, too, while a
    /// cluster is switched over.</summary>
    public TlsDemand Peers { get; init; }

    /// <summary>What other nodes know this one by; its certificate must bear one of these. Empty: not known.
    /// </summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>The admin API answers https only.</summary>
    public bool Admin { get; init; }

    /// <summary>Warnings about TLS settings that were given but have no effect.</summary>
    public IReadOnlyList<string> Ignored { get; init; } = [];

    public bool IsUsed => Listen is not null || Peers != TlsDemand.No || Admin;
}

/// <summary>Whether something is used: never, by those who can, or by all.</summary>
public enum TlsDemand
{
    No,
    Optional,
    Yes,
}

/// <summary>The values of tls-auth-clients-user, as in Valkey.</summary>
public enum CertificateUser
{
    Off,

    /// <summary>The common name of the subject.</summary>
    Cn,
}
