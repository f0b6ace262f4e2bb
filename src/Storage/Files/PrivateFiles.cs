using System.Runtime.InteropServices;

namespace ShardStore.Storage.Files;

/// <summary>Keeps the other users of a machine from reading stored data.</summary>
public static partial class PrivateFiles
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const uint GroupAndOthers = 0b000_111_111;

    /// <summary>Sets the umask, because FASTER and DotNext create files without a way to choose their mode.</summary>
    public static void RestrictProcess()
    {
        if (!OperatingSystem.IsWindows())
            _ = SetMask(SetMask(GroupAndOthers) | GroupAndOthers);
    }

    /// <summary>Removes the permissions of the group and of others from what a directory contains directly, which
    /// also closes everything below. Entries of other owners, such as lost+found, are left as they are.</summary>
    public static void RestrictEntries(string directory)
    {
        if (OperatingSystem.IsWindows())
            return;
        foreach (FileSystemInfo entry in new DirectoryInfo(directory).EnumerateFileSystemInfos())
        {
            try
            {
                if ((entry.UnixFileMode & ~Owner) != 0)
                    entry.UnixFileMode &= Owner;
            }
            catch (Exception refused) when (refused is UnauthorizedAccessException or IOException)
            {
                // Some file systems have no modes, and an entry may be deleted in the background.
                continue;
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "umask")]
    private static partial uint SetMask(uint mask);
}
