using Microsoft.Win32.SafeHandles;
using ShardStore.Storage.Files;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Storage.Tests.Log;

public sealed class DeletedFileTests : IDisposable
{
    private const int Bytes = 3 * DeletedFile.StepBytes;

    private readonly string _directory = Directory.CreateTempSubdirectory("shardstore-deleted-").FullName;
    private readonly string _path;
    private readonly SafeFileHandle _file;

    public DeletedFileTests()
    {
        _path = Path.Combine(_directory, "segment");
        File.WriteAllBytes(_path, new byte[Bytes]);
        _file = LibC.TryOpenForWriting(_path)!;
    }

    public void Dispose()
    {
        _file.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task A_file_shrinks_only_after_its_last_reader_has_closed_it()
    {
        using (var reader = LibC.TryOpenForReading(_path)!)
        {
            File.Delete(_path);
            DeletedFile.Shrink(_file);
            Assert.Equal(Bytes, RandomAccess.GetLength(reader));
        }
        // A process that another test is starting has copies of all descriptors for a moment.
        await Waiting.UntilAsync(() =>
        {
            DeletedFile.Shrink(_file);
            return RandomAccess.GetLength(_file) == Bytes - DeletedFile.StepBytes;
        }, TimeSpan.FromSeconds(30), () => "the file did not shrink by one step");
    }

    [Fact]
    public void A_file_with_a_hard_link_stays_whole()
    {
        Assert.True(LibC.TryLink(_path, _path + ".copy"));
        File.Delete(_path);
        DeletedFile.Shrink(_file);
        Assert.Equal(Bytes, RandomAccess.GetLength(_file));
    }
}
