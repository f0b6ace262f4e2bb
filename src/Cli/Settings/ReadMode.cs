namespace ShardStore.Cli.Settings;

/// <summary>The values of the setting read-mode.</summary>
public enum ReadMode
{
    Lease,
    Log,
}
