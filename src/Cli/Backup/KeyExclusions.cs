using System.Security.Cryptography;
using System.Text;
using ShardStore.Engine;

namespace ShardStore.Cli.Backup;

/// <summary>The keys that a restore leaves out in all databases, by pattern and by exact name. Thread-safe.</summary>
internal sealed class KeyExclusions
{
    private readonly byte[][] _patterns;
    private readonly HashSet<byte[]>.AlternateLookup<ReadOnlySpan<byte>> _names;

    public KeyExclusions(IEnumerable<string> patterns, IEnumerable<byte[]> names)
    {
        _patterns = [.. patterns.Distinct().Select(Encoding.UTF8.GetBytes)];
        _names = names.ToHashSet(new KeyComparer()).GetAlternateLookup<ReadOnlySpan<byte>>();
        Digest = _patterns.Length + _names.Set.Count == 0 ? null : $"{DigestOf(_patterns)}-{DigestOf(_names.Set)}";
    }

    /// <summary>Identifies the exclusions in any order, without showing a name. Null if there are none.</summary>
    public string? Digest { get; }

    public bool Contains(ReadOnlySpan<byte> key)
    {
        foreach (var pattern in _patterns)
        {
            if (Glob.IsMatch(pattern, key))
                return true;
        }
        // What an interrupted restore has left in the backup may be a part of an excluded value under another name.
        return _names.Contains(key) || (Digest is not null && StagedKey.IsStaged(key));
    }

    /// <summary>A sum does not depend on the order, so a long list need not be sorted.</summary>
    private static string DigestOf(IEnumerable<byte[]> distinct) =>
        $"{distinct.Aggregate(UInt128.Zero, (sum, each) => sum + BitConverter.ToUInt128(SHA256.HashData(each))):x32}";
}
