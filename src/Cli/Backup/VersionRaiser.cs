using ShardStore.Engine;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Backup;

/// <summary>Raises the key versions of the target cluster above those of the backed-up one, so that fencing tokens keep
/// increasing and no old version matches again.</summary>
internal sealed class VersionRaiser(Uri admin, WorkProgress progress)
{
    /// <summary>Together long enough for an election or a split.</summary>
    private const int AttemptsMax = 60;
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    /// <summary>False if the cluster or the user cannot raise versions, which earlier releases did not
    /// require.</summary>
    public bool IsPossible { get; private set; } = true;

    public async Task RaiseAsync(ShardRange range, ulong floor, CancellationToken stop)
    {
        using var client = new AdminClient(admin);
        var request = new VersionFloorRequest(floor, range.FirstSlot, range.LastSlot);
        for (var attempt = 1; IsPossible; attempt++)
        {
            try
            {
                await client.PostAsync("versions", request, AdminJson.Default.VersionFloorRequest, stop);
                return;
            }
            catch (AdminProblemException problem) when (problem.IsFinal)
            {
                IsPossible = false;
                progress.Say($"warning: key versions may be lower than in the backed-up cluster: {problem.Message}");
            }
            catch (AdminProblemException) when (attempt < AttemptsMax)
            {
                await Task.Delay(s_pause, stop);
            }
        }
    }
}
