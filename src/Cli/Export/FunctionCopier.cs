using System.Security.Cryptography;
using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Engine;

namespace ShardStore.Cli.Export;

/// <summary>Makes the function libraries of the target equal to the cluster's. Libraries that only the target has are
/// deleted if the export has loaded them, and otherwise left alone.</summary>
internal sealed class FunctionCopier(ExportSides sides, ExportState state, ExportOptions options, WorkProgress progress)
{
    /// <summary>Replaced libraries are remembered too, because a target that fails over may return to them.</summary>
    private const int FormerLibrariesMax = 100;

    /// <summary>Describes the libraries and the masters of the last complete copy.</summary>
    private string? _copied;

    /// <summary>The target may have lost all that it had.</summary>
    public void Forget() => _copied = null;

    public async Task CopyAsync(bool overwrites, CancellationToken stop)
    {
        var wanted = await sides.Source.FetchLibrariesAsync(stop);
        var (hashes, masters) = (wanted.ConvertAll(HashOf), sides.Target.Router.Masters);
        if (string.Join(',', hashes.Order().Concat(masters.Select(master => $"{master}"))) is var summary
            && summary == _copied)
            return;
        var former = (state.Current.Libraries ?? []).Except(hashes);
        state.Current = state.Current with { Libraries = [.. former.TakeLast(FormerLibrariesMax), .. hashes] };
        state.Save();
        foreach (var master in masters)
            await CopyToAsync(master, wanted, overwrites, stop);
        _copied = summary;
    }

    public async Task VerifyAsync(CancellationToken stop)
    {
        var wanted = await sides.Source.FetchLibrariesAsync(stop);
        foreach (var master in sides.Target.Router.Masters)
        {
            var held = await sides.Target.FetchLibrariesAsync(master, stop);
            foreach (var name in wanted.ExceptBy(held.Select(HashOf), HashOf).Select(NameOf))
            {
                if (!options.SkipUnsupported || held.Exists(other => NameOf(other) == name))
                    throw new BackupException($"the function library {name} is missing or different in the target");
                progress.Say($"the function library {name} was left out");
            }
            foreach (var surplus in held.ExceptBy(wanted.Select(HashOf), HashOf))
            {
                if (IsOwn(surplus))
                    throw new BackupException($"the target still has the function library {NameOf(surplus)}");
                progress.Say($"the target also has the function library {NameOf(surplus)} of another client");
            }
        }
    }

    private static string HashOf(byte[] source) => Convert.ToHexStringLower(SHA256.HashData(source), 0, 16);

    private static string NameOf(byte[] source) => FunctionLibrary.ParseName(source);

    private bool IsOwn(byte[] source) => state.Current.Libraries?.Contains(HashOf(source)) == true;

    private async Task CopyToAsync(NodeAddress master, List<byte[]> wanted, bool overwrites, CancellationToken stop)
    {
        var held = await sides.Target.FetchLibrariesAsync(master, stop);
        foreach (var other in held.ExceptBy(wanted.Select(HashOf), HashOf))
        {
            var isReplaced = wanted.Exists(each => NameOf(each) == NameOf(other));
            var mayGo = overwrites || IsOwn(other);
            if (isReplaced && !mayGo)
                throw KeyCopier.Conflict($"the function library {NameOf(other)}");
            if (!isReplaced && mayGo)
                await DeleteAsync(other);
        }
        List<byte[]> rejected = [];
        foreach (var source in wanted.ExceptBy(held.Select(HashOf), HashOf))
        {
            if (await LoadAsync(source) is not null)
                rejected.Add(source);
        }
        // A function may have moved between libraries, and an older library would pass for the current one.
        foreach (var source in rejected)
            await DeleteAsync(source);
        foreach (var source in rejected)
        {
            if (await LoadAsync(source) is not { } error)
                continue;
            var problem = $"the target rejected the function library {NameOf(source)} ({error})";
            progress.Say(options.SkipUnsupported ? $"left out a library, because {problem}"
                : throw new BackupException($"{problem}; use --skip-unsupported to leave it out"));
        }

        async Task<string?> LoadAsync(byte[] source) =>
            await sides.Target.Router.AskAsync(master, ["FUNCTION", "LOAD", "REPLACE", source], stop) is
            { IsError: true } reply ? reply.Text : null;

        // The nodes of a ShardStore share their libraries, so the library may be gone already.
        async Task DeleteAsync(byte[] source)
        {
            var reply = await sides.Target.Router.AskAsync(master, ["FUNCTION", "DELETE", NameOf(source)], stop);
            if (TargetRouter.CodeOf(reply) is not ("" or "ERR"))
                throw new BackupException($"the target refused to delete the library {NameOf(source)}: {reply.Text}");
        }
    }
}
