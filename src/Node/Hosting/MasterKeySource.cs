using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using ShardStore.Storage.Encryption;

namespace ShardStore.Node.Hosting;

/// <summary>Reads a node's master keys: one on each line, as 32 bytes in Base64 or hexadecimal. The first is the
/// current one. The strict format rejects a password, and a file that is only partly written. No message quotes a key
/// or the command, which may contain a token.</summary>
internal sealed class MasterKeySource(EncryptionOptions options)
{
    private const int TextBytesMax = 64 << 10;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    public string Name => options.KeyFile is { } path ? $"the key file {path}" : "the output of the key command";

    /// <summary>A command may call a service that charges for each request.</summary>
    public TimeSpan ReloadPeriod => TimeSpan.FromSeconds(options.KeyFile is null ? 60 : 1);

    /// <summary>Returns at least one key.</summary>
    /// <exception cref="IOException">There is none, or a line is invalid.</exception>
    public async Task<EncryptionKey[]> ReadAsync(CancellationToken stop)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(stop);
        patience.CancelAfter(s_timeout);
        string text;
        try
        {
            // Opening a pipe blocks, and cannot be canceled.
            text = options.KeyFile is { } path
                ? await Task.Run(() => ReadTextAsync(File.OpenRead(path), patience.Token)).WaitAsync(patience.Token)
                : await RunCommandAsync(patience.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new IOException($"cannot read {Name}: timed out after {s_timeout.TotalSeconds:0} s");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or Win32Exception)
        {
            throw new IOException($"cannot read {Name}: {failure.Message}", failure);
        }
        EncryptionKey[] keys = [.. text.Split('\n', StringSplitOptions.TrimEntries).Index()
            .Where(line => line.Item.Length > 0).Select(line => Parse(line.Item, line.Index + 1))];
        return keys.Length > 0 ? keys : throw Invalid("is empty");
    }

    /// <summary>A command that generates a new key at every call would make the data unreadable at the next start.
    /// </summary>
    public async Task CheckRepeatableAsync(EncryptionKey current, CancellationToken stop)
    {
        if (options.KeyFile is null && (await ReadAsync(stop))[0].Id != current.Id)
            throw new IOException("the key command printed different keys in two runs; it must print a stored key");
    }

    private static async Task<string> ReadTextAsync(Stream stream, CancellationToken stop)
    {
        await using (stream)
        {
            var bytes = new byte[TextBytesMax + 1];
            var count = await stream.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, stop);
            return count <= TextBytesMax ? Encoding.UTF8.GetString(bytes, 0, count).TrimStart('\uFEFF')
                : throw new IOException($"it is longer than {TextBytesMax} bytes");
        }
    }

    private async Task<string> RunCommandAsync(CancellationToken stop)
    {
        using var process = Process.Start(new ProcessStartInfo("/bin/sh", ["-c", options.KeyCommand!])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        try
        {
            process.StandardInput.Close();
            var text = await ReadTextAsync(process.StandardOutput.BaseStream, stop);
            await process.WaitForExitAsync(stop);
            return process.ExitCode == 0 ? text : throw new IOException($"it exited with code {process.ExitCode}");
        }
        finally
        {
            // Processes of another user cannot be killed, which must not hide the timeout.
            await Task.Run(() => process.Kill(entireProcessTree: true), CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private EncryptionKey Parse(string line, int number)
    {
        if (line.Length == 2 * EncryptionKey.Bytes && line.All(char.IsAsciiHexDigit))
            return new EncryptionKey(Convert.FromHexString(line));
        var secret = new byte[EncryptionKey.Bytes];
        return Convert.TryFromBase64String(line, secret, out var count) && count == secret.Length
            ? new EncryptionKey(secret) : throw Invalid($"has no valid key in line {number}");
    }

    private IOException Invalid(string problem) => new($"{Name} {problem}; a key is {EncryptionKey.Bytes} random bytes "
        + "in Base64 or hexadecimal, as `openssl rand -base64 32` prints them");
}
