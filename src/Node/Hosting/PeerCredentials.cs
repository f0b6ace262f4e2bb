using System.Security.Cryptography;
using System.Text;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Network.Transport;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Hosting;

/// <summary>Decides whether peers must authenticate, and with which keys. Initial nodes derive a key from the password
/// that they were started with, until all of them have the <see cref="PeerSecret"/>. That is also kept in the file
/// "peer-secret", because a node needs it to fetch or repair its metadata. Thread-safe.</summary>
internal sealed class PeerCredentials : IPeerCredentials
{
    private const int PasswordIterations = 100_000;

    private readonly string _directory;
    private readonly EncryptionKey? _key;
    private readonly Accounts _accounts;
    private readonly Lazy<Task<byte[]>>? _passwordKey;
    private volatile PeerSecret? _secret;
    private volatile PeerSecret? _saved;
    private volatile bool _isBootstrapping;
    private volatile bool _isAlone;

    public PeerCredentials(string directory, string clusterId, UserDirectory users, EncryptionKey? key)
    {
        (_directory, _accounts, _key) = (directory, users.Accounts, key);
        _secret = _saved = Read();
        if (users.StartupPassword is { } password)
            _passwordKey = new(() => Task.Run(() => DeriveKey(password, clusterId)));
    }

    public PeerSecret? Secret => _secret;

    /// <summary>What the data directory has.</summary>
    public PeerSecret? Saved => _saved;

    /// <summary>This node began without a cluster, and has accepted only peers with its password.</summary>
    public bool IsBootstrapping => _isBootstrapping;

    /// <summary>A cluster that gives everybody all admin roles has nothing to protect.</summary>
    public bool RequiresProof => _accounts.Open?.Rights.AdminRoles != AdminRoles.All
        && (_secret is { IsRequired: true } || _isBootstrapping || _isAlone);

    public static void Write(string directory, PeerSecret secret, EncryptionKey? key) => PropertyFile.Write(
        PathIn(directory), new Dictionary<string, string>
        {
            ["key"] = secret.Key,
            ["required"] = secret.IsRequired.ToString(),
            ["distributed"] = secret.IsDistributed.ToString(),
        }, key);

    public async Task<byte[][]> GetKeysAsync()
    {
        var secret = _secret;
        byte[][] keys = secret is null ? [] : [Encoding.UTF8.GetBytes(secret.Key)];
        return _passwordKey is null || secret is { IsDistributed: true } ? keys : [.. keys, await _passwordKey.Value];
    }

    /// <summary>Is called before the node talks to any peer, and then on the first loop.</summary>
    /// <param name="state">The metadata.</param>
    /// <param name="isEmpty">This is an initial node that knows no cluster yet.</param>
    /// <param name="isAlone">This is the only member, so no earlier release needs to connect.</param>
    public void Note(MetaState state, bool isEmpty, bool isAlone)
    {
        if (state.Cluster?.PeerSecret is { } secret)
            _secret = _secret is { } known ? secret.Merge(known) : secret;
        _isAlone = isAlone;
        if (isEmpty)
            _isBootstrapping = _passwordKey is not null;
        else if (state.Cluster is not null && !Features.PeerAuthentication.IsEnabledAt(state.FinalizedLevel))
            _isBootstrapping = false;
    }

    /// <summary>Blocks until the secret is on disk. One call at a time.</summary>
    public void Save()
    {
        if (_secret is not { } secret || secret == _saved)
            return;
        Write(_directory, secret, _key);
        _saved = secret;
    }

    private static string PathIn(string directory) => Path.Combine(directory, "peer-secret");

    /// <summary>The metadata replaces a corrupt file.</summary>
    private PeerSecret? Read() => PropertyFile.TryRead(PathIn(_directory), _key) is { } file
        ? new PeerSecret(file["key"], bool.Parse(file["required"]), bool.Parse(file["distributed"])) : null;

    private static byte[] DeriveKey(string password, string clusterId) => Rfc2898DeriveBytes.Pbkdf2(
        password, Encoding.UTF8.GetBytes($"shardstore peers {clusterId}"), PasswordIterations,
        HashAlgorithmName.SHA256, SHA256.HashSizeInBytes);
}
