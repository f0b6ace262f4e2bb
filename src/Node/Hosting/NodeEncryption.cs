using System.Diagnostics;
using Microsoft.Extensions.Logging;
using ShardStore.Engine;
using ShardStore.Node.Control.Consensus;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;
using ShardStore.Storage.Identity;
using ShardStore.Storage.Log;

namespace ShardStore.Node.Hosting;

/// <summary>The encryption of a node's data directory. All file keys are derived from one random data key, which the
/// file "identity" holds wrapped by the master key, so a rotation replaces only that file. The master key is verified
/// against it before any other file is opened, so a wrong key can never look like corruption.</summary>
internal sealed partial class NodeEncryption(NodeOptions options, NodeDirectory directory, ILogger logger)
{
    private static readonly TimeSpan s_progressPeriod = TimeSpan.FromSeconds(5);

    /// <summary>The other files beside the identity hold only the names, addresses and numbers of nodes and shards.
    /// </summary>
    private static readonly string[] s_propertyFiles = ["peer-secret", "applied-users", "applied-options"];

    private readonly MasterKeySource? _source = options.Encryption is { } given ? new(given) : null;
    private EncryptionKey? _masterAtStart;
    private volatile string? _problem;

    public NodeDirectory DataDirectory => directory;

    /// <summary>The data key, or null if the directory is not encrypted.</summary>
    public EncryptionKey? Key { get; private set; }

    public string? MasterId => directory.Identity?.Key?.MasterId;

    /// <summary>Why the master key could not be reloaded or rotated the last time.</summary>
    public string? Problem => _problem;

    /// <summary>Changes nothing.</summary>
    /// <exception cref="IOException">The key is missing or wrong, or encryption cannot be enabled yet.</exception>
    public async Task UnlockAsync(CancellationToken stop)
    {
        var wrapped = directory.Identity?.Key;
        if (_source is null)
        {
            if (wrapped is not null)
                throw Locked("no key was given; set --encryption-key-file or --encryption-key-command");
            return;
        }
        EncryptionKey[] masters;
        try
        {
            masters = await _source.ReadAsync(stop);
        }
        catch (IOException failure) when (wrapped is not null)
        {
            throw Locked($"that key is not available: {failure.Message}");
        }
        if (wrapped is null)
            RequireFinalized();
        else
            Key = wrapped.TryUnwrap(masters) ?? throw Locked($"{_source.Name} has only key "
                + $"{string.Join(", ", masters.Select(key => key.Id))}; add the missing key as a further line");
        if ((_masterAtStart = masters[0]).Id != MasterId)
            await _source.CheckRepeatableAsync(_masterAtStart, stop);
    }

    /// <summary>Once the directory is bound, encrypts what is still plaintext, and switches to the current master key.
    /// </summary>
    public void Apply(CancellationToken stop)
    {
        if (_masterAtStart is not { } master)
            return;
        _masterAtStart = null;
        if (directory.Identity!.Key is null)
        {
            // Only the plaintext shows whether a crash has torn the last batch.
            if (Directory.Exists(PathOf("log")))
                AppendLog.Open(DiskFileSystem.Instance, PathOf("log"), new AppendLogOptions()).Dispose();
            directory.SetKey(WrappedKey.Of(Key = EncryptionKey.Generate(), master, isConverting: true));
        }
        if (directory.Identity.Key is { IsConverting: true } converting)
        {
            Convert(stop);
            directory.SetKey(converting with { IsConverting = false });
        }
        RotateTo(master);
        Encrypted(logger, options.Dir, master.Id);
    }

    /// <summary>Rotates whenever the first master key changes. The data key is in memory, so the previous master key is
    /// not needed for that.</summary>
    public async Task FollowMasterKeyAsync(CancellationToken stop)
    {
        while (_source is not null)
        {
            await Task.Delay(_source.ReloadPeriod, stop);
            try
            {
                if ((await _source.ReadAsync(stop))[0] is var master && master.Id != MasterId)
                {
                    await _source.CheckRepeatableAsync(master, stop);
                    RotateTo(master);
                }
                _problem = null;
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                if (_problem != failure.Message)
                    NotReloaded(logger, MasterId, failure.Message);
                _problem = failure.Message;
            }
        }
    }

    /// <summary>The size of the files that may show data. It reads the directory, so no loop may call it.</summary>
    public long MeasurePlaintext(string? rdbPath)
    {
        string[] plain = Key is null ? ["log", "shards", "order"]
            : OrderLogEncryption.IsDone(PathOf("order")) ? [] : ["order"];
        return plain.Sum(name => BytesIn(PathOf(name))) + (rdbPath is null ? 0 : BytesOf(new FileInfo(rdbPath)));
    }

    private static long BytesOf(FileInfo file) => file.Exists ? file.Length : 0;

    private static long BytesIn(string path)
    {
        try
        {
            return new DirectoryInfo(path).GetFileSystemInfos()
                .Sum(entry => entry is FileInfo file ? BytesOf(file) : BytesIn(entry.FullName));
        }
        catch (DirectoryNotFoundException)
        {
            return 0;
        }
    }

    private string PathOf(string name) => Path.Combine(options.Dir, name);

    private IOException Locked(string problem) =>
        new($"{PathOf("identity")}: the data directory is encrypted with key {MasterId}, but {problem}");

    private void RequireFinalized()
    {
        if (directory.Identity is { } identity && Directory.Exists(PathOf("log"))
            && !Features.Encryption.IsEnabledAt(identity.FinalizedLevel))
        {
            throw new IOException($"data directory {options.Dir}: cannot be encrypted yet, because that would prevent "
                + "a rollback; start the node without a key, and run `ctl upgrade finalize` first");
        }
    }

    private void Convert(CancellationToken stop)
    {
        var (bytes, reported) = (0L, Stopwatch.GetTimestamp());
        var conversion = new FileConversion(Key!, OnConverted, stop);
        FileConversion.DeleteTemporaryFiles(options.Dir);
        conversion.ConvertLog(PathOf("log"));
        conversion.ConvertStores(PathOf("shards"));
        Array.ForEach(s_propertyFiles, name => conversion.ConvertWhole(PathOf(name)));
        DurableFile.SyncDirectory(options.Dir);

        void OnConverted(long fileBytes)
        {
            bytes += fileBytes;
            if (Stopwatch.GetElapsedTime(reported) < s_progressPeriod)
                return;
            reported = Stopwatch.GetTimestamp();
            Converting(logger, options.Dir, bytes >> 20);
        }
    }

    private void RotateTo(EncryptionKey master)
    {
        if (MasterId is var previous && previous == master.Id)
            return;
        directory.SetKey(WrappedKey.Of(Key!, master));
        Rotated(logger, previous, master.Id);
    }

    [LoggerMessage(4170, LogLevel.Information, "The data directory {Directory} is encrypted with key {KeyId}")]
    private static partial void Encrypted(ILogger logger, string directory, string keyId);

    [LoggerMessage(4171, LogLevel.Information, "Encrypting the files in {Directory}: {Mebibytes} MiB so far")]
    private static partial void Converting(ILogger logger, string directory, long mebibytes);

    [LoggerMessage(4172, LogLevel.Information, "Rotated the master key from {PreviousId} to {KeyId}")]
    private static partial void Rotated(ILogger logger, string? previousId, string keyId);

    [LoggerMessage(4173, LogLevel.Warning,
        "Failed to reload the master key, so the next start of this node still needs key {KeyId}: {Reason}")]
    private static partial void NotReloaded(ILogger logger, string? keyId, string reason);
}
