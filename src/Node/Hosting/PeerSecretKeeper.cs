using System.Security.Cryptography;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;

namespace ShardStore.Node.Hosting;

/// <summary>Stores the <see cref="PeerSecret"/> on this node. On the controller, it also creates the secret, and
/// requires it only once every member has confirmed it, because a member without it could never catch up. A cluster
/// without a password gets one too, so that a node can return after it has missed the first password.</summary>
internal sealed class PeerSecretKeeper
{
    private const int KeyDigits = 64;
    private const int PauseMsMin = 20;
    private const int PauseMsMax = 2_000;

    private static readonly Question<Empty, bool> s_hasSecret = new(
        ControlKind.HasPeerSecret, Formats.NoRequest,
        new(hasSecret => new() { Ok = true, Index = hasSecret ? 1UL : 0 }, wire => wire.Index > 0));

    private readonly MetadataAccess _access;
    private readonly PeerCredentials _credentials;
    private volatile TaskCompletionSource _changed = NewSignal();

    /// <summary>Must be called before the node's loops start.</summary>
    public PeerSecretKeeper(MetadataAccess access, PeerCredentials credentials)
    {
        (_access, _credentials) = (access, credentials);
        access.Questions.Serve(
            s_hasSecret,
            _ => credentials.Saved is { } saved && saved.Key == access.Meta.State.Cluster?.PeerSecret?.Key);
    }

    /// <summary>Is called after <see cref="PeerCredentials.Note"/>.</summary>
    public void Wake() => Interlocked.Exchange(ref _changed, NewSignal()).TrySetResult();

    public async Task RunAsync(CancellationToken stop)
    {
        for (var pauseMs = PauseMsMin; ;)
        {
            var changed = _changed.Task;
            await Task.Run(_credentials.Save, stop);
            var status = await _access.Host.AskAsync(ReadStatus).WaitAsync(stop);
            if (status is { IsLeader: true } && await NextAsync(status, stop) is { } next && next != status.Secret)
            {
                await _access.Host.CallAsync<MetaResult>(done => _access.Meta.Propose(new SetPeerSecret(next), done))
                    .WaitAsync(stop);
            }
            await changed.WaitAsync(TimeSpan.FromMilliseconds(status is null ? Timeout.Infinite : pauseMs), stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
            pauseMs = changed.IsCompleted ? PauseMsMin : Math.Min(2 * pauseMs, PauseMsMax);
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Returns null while there is nothing to do until the metadata changes.</summary>
    private Status? ReadStatus()
    {
        var state = _access.Meta.State;
        if (!Features.PeerAuthentication.IsEnabledAt(state.FinalizedLevel)
            || state.Cluster?.PeerSecret is { IsDistributed: true })
            return null;
        return new Status(
            _access.Meta.IsLeader, state.Cluster!.PeerSecret,
            [
                .. state.Nodes.Values.Where(node => !node.IsAbsent && !node.IsReplaced).Select(node => node.Number),
                .. state.UnregisteredNodes,
            ],
            state.Nodes.Values.Any(node => node.IsAbsent));
    }

    private async Task<PeerSecret?> NextAsync(Status status, CancellationToken stop)
    {
        // A recovery can lose the entry of a secret that the nodes have already stored.
        if (status.Secret is not { } secret)
        {
            var key = _credentials.Secret?.Key ?? RandomNumberGenerator.GetHexString(KeyDigits, lowercase: true);
            return new PeerSecret(key, IsRequired: _credentials.IsBootstrapping, IsDistributed: false);
        }
        if (secret.IsRequired && status.HasAbsentNodes)
            return null;
        var answers = await Task.WhenAll(
            status.Members.Select(node => _access.AskAsync(node, s_hasSecret, default, stop)));
        return Array.TrueForAll(answers, answer => answer is { Ok: true, Value: true })
            ? secret with { IsRequired = true, IsDistributed = !status.HasAbsentNodes } : null;
    }

    private sealed record Status(bool IsLeader, PeerSecret? Secret, int[] Members, bool HasAbsentNodes);
}
