using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ShardStore.Storage.Files;

namespace ShardStore.Cli.Backup;

/// <summary>The time that a restore has chosen, and how many of its shards are complete.</summary>
internal sealed record RestorePosition(string IntoClusterId, long AtMs, int ShardsDone);

/// <summary>Records how far a restore has come, in a file in its temporary directory, for `--resume`.</summary>
internal sealed class RestoreJournal(RestoreOptions options)
{
    private readonly string _name = "shardstore-restore-" + Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes($"{options.From.Path}\n{options.Admin}\n{options.Match}")))[..16];

    public string Prefix => Path.Combine(options.TemporaryDirectory, _name);

    private string FilePath => Prefix + ".json";

    /// <summary>Also deletes the files that a killed restore has left behind.</summary>
    public RestorePosition Resume()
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

    public void Save(RestorePosition position) => DurableFile.Publish(
        FilePath, JsonSerializer.SerializeToUtf8Bytes(position, BackupJson.Default.RestorePosition), replaces: true);

    public void Delete() => File.Delete(FilePath);
}
