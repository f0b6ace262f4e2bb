using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardStore.Node.Control.Archive;
using ShardStore.Storage.Files;

namespace ShardStore.Cli.Backup;

/// <summary>The time that a restore has chosen, and how many of its shards are complete.</summary>
internal sealed record RestorePosition(string IntoClusterId, long AtMs, int ShardsDone)
{
    /// <summary>The option --at as it was typed. This and the next two are null in a record of release 1.3.0.
    /// </summary>
    public string? AtText { get; init; }

    public bool? Merges { get; init; }

    /// <summary>All runs so far have had --verify.</summary>
    public bool? IsVerified { get; init; }

    /// <summary>The <see cref="KeyExclusions.Digest"/>. Earlier releases reject a record that has one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Exclusions { get; init; }

    /// <summary>Is set while the nodes load the backup themselves.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? NodeRestoreId { get; init; }
}

/// <summary>Records how far a restore has come, in a file in its temporary directory, for `--resume`.</summary>
internal sealed class RestoreJournal(RestoreOptions options)
{
    private readonly string _name = "shardstore-restore-" + Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes($"{options.From.Path}\n{options.Admin}\n{options.Match}")))[..16];

    public string Prefix => Path.Combine(options.TemporaryDirectory, _name);

    private string FilePath => Prefix + ".json";

    public RestorePosition Begin(string intoClusterId, long atMs) => new(intoClusterId, atMs, ShardsDone: 0)
    {
        AtText = options.AtText ?? "latest",
        Merges = options.Merge,
        IsVerified = options.Verify,
        Exclusions = options.Exclusions?.Digest,
    };

    /// <summary>Returns where to continue so that the options of this run hold for all shards.</summary>
    /// <exception cref="BackupException">They contradict those of the unfinished restore.</exception>
    public RestorePosition Resume()
    {
        var saved = Read();
        if (options.AtText is { } at && options.From.AtMs != saved.AtMs
            && !at.Equals(saved.AtText, StringComparison.OrdinalIgnoreCase))
        {
            throw new BackupException($"--at '{at}': the unfinished restore is of {RestoreWindow.Format(saved.AtMs)}; "
                + "omit --at to finish it, or delete the keys that it has written and start again without --resume");
        }
        if (saved.Exclusions != options.Exclusions?.Digest)
        {
            throw new BackupException("--resume: the unfinished restore has other exclusions; repeat its --exclude and "
                + "--exclude-file, or delete the keys that it has written and start again without --resume");
        }
        var resumed = saved with { Merges = options.Merge, IsVerified = options.Verify && saved.IsVerified != false };
        // Without a pattern, --merge does not change how keys are written, and --verify also covers finished shards.
        if (options.Match is null)
            return resumed;
        if (saved.Merges == true && !options.Merge)
            throw new BackupException("--resume: the unfinished restore overwrites existing keys; add --merge again");
        var addsVerify = options.Verify && saved.IsVerified == false;
        if (addsVerify && !options.Merge)
        {
            throw new BackupException("--verify: the unfinished restore ran without it, and the keys that it has "
                + "written cannot be distinguished from those that it has kept; omit --verify");
        }
        return options.Merge && (addsVerify || saved.Merges != true)
            ? resumed with { ShardsDone = 0, IsVerified = options.Verify } : resumed;
    }

    public void Save(RestorePosition position) => DurableFile.Publish(
        FilePath, JsonSerializer.SerializeToUtf8Bytes(position, BackupJson.Default.RestorePosition), replaces: true);

    public void Delete() => File.Delete(FilePath);

    /// <summary>Also deletes the files that a killed restore has left behind.</summary>
    private RestorePosition Read()
    {
        try
        {
            var position = JsonSerializer.Deserialize(File.ReadAllBytes(FilePath), BackupJson.Default.RestorePosition);
            foreach (var leftover in Directory.GetDirectories(options.TemporaryDirectory, _name + "-*"))
                Directory.Delete(leftover, recursive: true);
            return position ?? throw new JsonException();
        }
        catch (Exception failure) when (failure is FileNotFoundException or DirectoryNotFoundException or JsonException)
        {
            throw new BackupException(
                $"--resume: {options.TemporaryDirectory} has no record of an unfinished restore with the same --from, "
                + "--admin and --match; start again without --resume", failure);
        }
    }
}
