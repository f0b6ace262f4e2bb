using ShardStore.Engine;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Backup;

/// <summary>Raises the key versions of the target cluster above those of the backed-up one, so that fencing tokens keep
/// increasing and no old version matches again.</summary>
internal sealed class VersionRaiser(Uri admin)
{
    /// <summary>Together long enough for an election or a split.</summary>
    private const int AttemptsMax = 60;
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    public async Task RaiseAsync(ShardRange range, ulong floor, CancellationToken stop)
    {
        using var client = new AdminClient(admin);
        var request = new VersionFloorRequest(floor, range.FirstSlot, range.LastSlot);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await client.PostAsync("versions", request, AdminJson.Default.VersionFloorRequest, stop);
                return;
            }
            catch (AdminProblemException problem) when (!problem.IsFinal && attempt < AttemptsMax)
            {
                await Task.Delay(s_pause, stop);
            }
        }
    }
}
