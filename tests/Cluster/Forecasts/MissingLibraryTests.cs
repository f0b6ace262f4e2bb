using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Forecasts;

[Trait("Category", Categories.Processes)]
public sealed class MissingLibraryTests : IDisposable
{
    private const string Library = "libonnxruntime.so";
    private readonly string _program = Directory.CreateTempSubdirectory("shardstore-program-").FullName;

    public void Dispose() => Directory.Delete(_program, recursive: true);

    [Fact]
    public async Task A_library_that_cannot_be_loaded_is_told_in_one_line()
    {
        (await ToolProcess.RunAsync("cp", "-r", AppContext.BaseDirectory + ".", _program)).Checked();
        foreach (var library in Directory.GetFiles(_program, Library, SearchOption.AllDirectories))
            await File.WriteAllTextAsync(library, "not a library");
        var trace = Path.Combine(_program, "load.csv");
        await File.WriteAllLinesAsync(trace, ["timestamp,load", .. Enumerable.Range(0, 400).Select(i => $"{i},{i}")]);
        var run = await ToolProcess.RunAsync("dotnet", Path.Combine(_program, "shardstore.dll"),
            "forecast", "evaluate", "--data", trace, "--models", "lstm");
        run.AssertRefused(1, "ONNX Runtime's library cannot be loaded", "onnxruntime");
    }
}
