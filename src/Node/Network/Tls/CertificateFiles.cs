using System.Security.Cryptography;

namespace ShardStore.Node.Network.Tls;

/// <summary>What the files of a node's certificate held at one moment. They are small, and a mounted secret changes
/// without a new time of its own, so it is their content that tells whether they changed.</summary>
internal sealed class CertificateFiles
{
    private const int FileBytesMax = 1024 * 1024;

    private CertificateFiles(TlsOptions options)
    {
        Certificate = Read("tls-cert-file", options.CertFile);
        Key = Read("tls-key-file", options.KeyFile);
        KeyPassword = Read("tls-key-password-file", options.KeyPasswordFile);
        Authorities = Read("tls-ca-file", options.CaFile);
    }

    public byte[] Certificate { get; }

    /// <summary>Empty: it comes with the certificate.</summary>
    public byte[] Key { get; }

    public byte[] KeyPassword { get; }
    public byte[] Authorities { get; }

    /// <exception cref="CertificateException">One cannot be read.</exception>
    public static CertificateFiles Read(TlsOptions options) => new(options);

    public string Fingerprint()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var file in new[] { Certificate, Key, KeyPassword, Authorities })
        {
            hash.AppendData(BitConverter.GetBytes(file.Length));
            hash.AppendData(file);
        }
        return Convert.ToHexString(hash.GetHashAndReset());
    }

    private static byte[] Read(string setting, string? path)
    {
        if (path is null)
            return [];
        try
        {
            using var file = File.OpenRead(path);
            if (file.Length > FileBytesMax)
                throw new IOException($"it has {file.Length} bytes; the limit is {FileBytesMax}");
            var bytes = new byte[file.Length];
            file.ReadExactly(bytes);
            return bytes;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CertificateException($"--{setting} '{path}': {failure.Message}", failure);
        }
    }
}
