using Microsoft.Extensions.Logging;

namespace ShardStore.Node.Hosting;

/// <summary>Warns if the data directory is on a file system that may not provide the syncs, renames and locks that
/// ShardStore relies on.</summary>
internal static partial class FileSystemCheck
{
    public static void Run(string directory, ILogger logger)
    {
        // The kernel reports the same type number for ext2, ext3 and ext4, so .NET may return any of these names.
        if (TypeOf(directory) is not ("ext2" or "ext3" or "ext4" or "xfs") and var type)
            Unsupported(logger, directory, type.Length > 0 ? type : "unknown");
    }

    private static string TypeOf(string directory)
    {
        try
        {
            return new DriveInfo(directory).DriveFormat;
        }
        // In a chroot, the mount that contains the directory may not be listed.
        catch (DriveNotFoundException)
        {
            return "";
        }
    }

    [LoggerMessage(EventId = 4090, Level = LogLevel.Warning,
        Message = "The data directory {Directory} is on an unsupported file system ({Type}), where acknowledged writes "
            + "may not survive a crash; use ext4 or XFS in production")]
    private static partial void Unsupported(ILogger logger, string directory, string type);
}
