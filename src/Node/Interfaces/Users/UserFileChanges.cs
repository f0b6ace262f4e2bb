using System.Security.Cryptography;
using System.Text;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>Which of the <see cref="UserFiles.Entries"/> an operator has changed since this node last applied them. The
/// file "applied-users" has a salted slow hash of each entry, and one of them all, so that an ordinary start computes
/// only one. Without that file, nothing counts as changed, because the files may be older than the stored users.
/// </summary>
internal sealed class UserFileChanges
{
    private const string AllEntries = "all";

    private readonly string? _path;
    private readonly EncryptionKey? _key;
    private Dictionary<string, string>? _unsaved;

    /// <param name="directory">The node's data directory; null if it has none.</param>
    /// <param name="files">Null if the node has none, or cannot read them. Neither removes a user.</param>
    /// <param name="key">Null if the directory is not encrypted.</param>
    public UserFileChanges(string? directory, UserFiles? files, EncryptionKey? key)
    {
        _key = key;
        if (directory is null)
            return;
        _path = Path.Combine(directory, "applied-users");
        var last = PropertyFile.TryRead(_path, key);
        IsFirstStart = last is null;
        if (files is null)
        {
            _unsaved = IsFirstStart ? [] : null;
            return;
        }
        var lastOfAll = last?.GetValueOrDefault(AllEntries) is { } text ? StoredPassword.Parse(text) : null;
        var ofAll = Hash(string.Join('\n', files.Entries.Select(entry => $"{entry.Key} {entry.Value}")), lastOfAll);
        if (ofAll == lastOfAll)
            return;
        var next = files.Entries.ToDictionary(entry => entry.Key, entry => Hash(entry.Value, ofAll).ToString());
        foreach (var (name, hash) in last?.Where(entry => !files.Covers(entry.Key)) ?? [])
            next[name] = hash;
        next[AllEntries] = ofAll.ToString();
        Changed = [.. last?.Keys.Union(next.Keys).Where(
            name => name != AllEntries && last.GetValueOrDefault(name) != next.GetValueOrDefault(name)) ?? []];
        _unsaved = next;
    }

    public bool IsFirstStart { get; }

    /// <summary>The names of the entries that were added, changed or removed.</summary>
    public string[] Changed { get; } = [];

    /// <summary>Is called once the changes are in the cluster's users.</summary>
    public void Save()
    {
        if (_unsaved is not null)
            PropertyFile.Write(_path!, _unsaved, _key);
        _unsaved = null;
    }

    private static StoredPassword Hash(string text, StoredPassword? saltOf) =>
        StoredPassword.Of(SHA256.HashData(Encoding.Latin1.GetBytes(text)), saltOf);
}
