using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Backup;

/// <summary>Compares function libraries with those of the cluster.</summary>
internal static class LibraryComparison
{
    /// <summary>Any node may answer, and it learns of a new library a moment after the node that has loaded it.
    /// </summary>
    private const int AttemptsMax = 40;
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Takes the reply of FUNCTION DUMP.</summary>
    public static List<byte[]> SourcesIn(RespReply dump)
    {
        List<byte[]> sources = [];
        for (var reader = DumpFormat.Open(dump.Bytes.Span, Array.MaxLength); !reader.Rest.IsEmpty;)
        {
            reader.ReadByte();
            sources.Add(reader.ReadString().ToArray());
        }
        return sources;
    }

    /// <exception cref="BackupException">The cluster lacks one of the libraries, or has other code.</exception>
    public static async Task RequireAsync(RestoreTarget cluster, IEnumerable<byte[]> sources, CancellationToken stop)
    {
        HashSet<KvBytes> missing = [.. sources];
        for (var attempt = 1; missing.Count > 0; attempt++)
        {
            var dump = await cluster.ExecuteAnywhereAsync(["FUNCTION", "DUMP"], stop);
            missing.ExceptWith(SourcesIn(dump).Select(source => (KvBytes)source));
            if (missing.Count > 0 && attempt == AttemptsMax)
            {
                throw new BackupException($"the function library {FunctionLibrary.ParseName(missing.First().Span)} is "
                    + "missing or different in the cluster; is another client changing the functions?");
            }
            if (missing.Count > 0)
                await Task.Delay(s_pause, stop);
        }
    }
}
