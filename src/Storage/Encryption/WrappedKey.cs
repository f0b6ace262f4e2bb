namespace ShardStore.Storage.Encryption;

/// <summary>The data key of a directory, encrypted with a master key.</summary>
/// <param name="MasterId">The <see cref="EncryptionKey.Id"/> of the master key.</param>
/// <param name="Base64">The result of <see cref="EncryptionKey.Wrap"/>.</param>
/// <param name="IsConverting">Some files may still be plaintext, so a <see cref="FileConversion"/> must run before
/// any of them is opened.</param>
public sealed record WrappedKey(string MasterId, string Base64, bool IsConverting)
{
    public static WrappedKey Of(EncryptionKey dataKey, EncryptionKey master, bool isConverting = false) =>
        new(master.Id, Convert.ToBase64String(master.Wrap(dataKey)), isConverting);

    /// <summary>Returns null unless one of the master keys fits.</summary>
    public EncryptionKey? TryUnwrap(IEnumerable<EncryptionKey> masters) =>
        masters.FirstOrDefault(master => master.Id == MasterId)?.TryUnwrap(Convert.FromBase64String(Base64));
}
