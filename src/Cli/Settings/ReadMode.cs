namespace ShardStore.Cli.Settings;

/// <summary>The values of the setting read-mode.</summary>
public enum ReadMode
{
    Quorum,
    Lease,

    /// <summary>The same as <see cref="Quorum"/>, which has replaced it.</summary>
    Log,
}
