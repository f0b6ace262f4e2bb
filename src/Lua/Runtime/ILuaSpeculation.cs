namespace ShardStore.Lua;

/// <summary>Is implemented by a host that answers some calls with a guess, discards the run if it has done so, and only
/// wants to learn which other calls the script will make. An iteration of a for loop that has received a guess
/// therefore does not end the loop, even with an error, a break or a return.</summary>
public interface ILuaSpeculation
{
    /// <summary>Increases with each guess. The host keeps it constant to let loops end as usual.</summary>
    int GuessCount { get; }
}
