using System.Runtime.InteropServices;

namespace ShardStore.Storage.Identity;

/// <summary>Identifies a directory in a way that survives renames and remounts, but that no copy of its files has.
/// </summary>
public static partial class DirectoryInode
{
    // Linux: <linux/stat.h>. The layout of struct statx is the same on all architectures.
    private const int CurrentDirectory = -100;
    private const uint WantsInode = 0x100;
    private const uint WantsBirthTime = 0x800;
    private const int StatusWords = 32;
    private const int InodeWord = 4;
    private const int BirthSecondsWord = 10;

    /// <summary>Returns the inode number, and the time of creation if the file system records it. The text is empty
    /// if neither is available.</summary>
    public static string Describe(string path)
    {
        ulong[] status = new ulong[StatusWords];
        if (Statx(CurrentDirectory, path, 0, WantsInode | WantsBirthTime, status) != 0)
            return "";
        ulong born = (status[0] & WantsBirthTime) == 0 ? 0 : status[BirthSecondsWord];
        return FormattableString.Invariant($"{status[InodeWord]} {born}");
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint mask, [Out] ulong[] status);
}
