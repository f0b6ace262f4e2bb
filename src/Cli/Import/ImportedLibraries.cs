using ShardStore.Cli.Backup;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>Sorts a source's function libraries into those that the cluster will load and those that it would reject.
/// </summary>
internal sealed class ImportedLibraries
{
    public ImportedLibraries(IEnumerable<byte[]> sources)
    {
        foreach (var source in sources)
        {
            try
            {
                var library = FunctionLibrary.Load(source);
                FunctionLibrary.CheckLoadedBytes(library.StoredBytes());
                Loadable.Add(library);
            }
            catch (CommandException rejected)
            {
                var firstLine = source.AsSpan(0, Math.Max(0, Array.IndexOf(source, (byte)'\n')));
                Problems.Add($"the function library '{RespErrorText.Show(firstLine)}' ({rejected.Message})");
            }
        }
    }

    public List<FunctionLibrary> Loadable { get; } = [];
    public List<string> Problems { get; } = [];

    /// <summary>Takes the reply of FUNCTION DUMP, which may be larger than FUNCTION RESTORE allows.</summary>
    public static ImportedLibraries OfDump(RespReply dump) => new(LibraryComparison.SourcesIn(dump));
}
