using System.Text;
using System.Text.RegularExpressions;
using ShardStore.Resp;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;
using static ShardStore.Cluster.Tests.Standalone.StandaloneNodes;
using Keys = System.Collections.Generic.Dictionary<(int Database, string Key), string>;

namespace ShardStore.Cluster.Tests.Changes;

/// <summary>A stream and an export follow a nearly full cluster whose data exceeds its memory, through faults in a
/// random order. A tenant writes close to its quota, and one consumer never acknowledges. The cluster, the stream's
/// other consumer and the export's target must all agree with a model.</summary>
[Trait("Category", Categories.Slow)]
public sealed partial class CaptureModelTests : IAsyncLifetime
{
    private const int ColdKeys = 2_000;
    private const int ColdValueBytes = 10_000;
    private const int HotKeys = 200;
    private const int WritesPerBurst = 400;

    private readonly Random _random = TestSeed.NewRandom();
    private readonly Keys _consumed = [];
    private Keys _model = [];
    private CapturingNode _source = null!;
    private CapturingNode _target = null!;
    private InProcessCommand? _export;
    private string _lastId = "0-0";

    private enum Fault
    {
        None,
        FlushOfStreams,
        FlushOfOthers,
        Swap,
        SourceRestart,
        TargetRestart,
        ExportRestart,
    }

    public async ValueTask InitializeAsync()
    {
        _source = await CapturingNode.StartAsync(new() { Shards = 2, MemoryMb = 16 });
        _target = await CapturingNode.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_export is not null)
            await _export.DisposeAsync();
        await _source.DisposeAsync();
        await _target.DisposeAsync();
    }

    [Fact]
    public async Task The_cluster_a_consumer_and_an_export_agree_with_a_model()
    {
        await PrepareAsync();
        var faults = Enum.GetValues<Fault>();
        _random.Shuffle(faults);
        foreach (var fault in faults)
            await RunRoundAsync(fault);
        // The stream must outgrow its limit with the same lazy group, whatever the last flush has deleted.
        for (var round = 0; round < 4; round++)
            await RunRoundAsync(Fault.None);

        Assert.NotEqual(0, (await _source.RelayedAsync("c")).Groups.Single().Missed);
        await RequireNoAccessAsync();
        Assert.Equal(0, await _export!.StopAsync());
        Assert.Contains("are equal", (await InProcessCommand.RunAsync(ExportArguments("--verify"))).Checked());
        RequireModel(_source.Plain, streams: 1);
        RequireModel(_target.Plain, streams: 0);
    }

    [GeneratedRegex("""\["(\d+-\d+)", \["(.*?)"\]\]""")]
    private static partial Regex EntryPattern();

    private static bool IsIn(string key, string[] slots) => HashSlot.Of(Encoding.ASCII.GetBytes(key)) is var slot
        && slot >= int.Parse(slots[0]) && slot <= int.Parse(slots[1]);

    private async Task PrepareAsync()
    {
        var policy = _random.Next(2) == 0 ? "allkeys-lru" : "noeviction";
        _source.Plain.Call($"config set maxmemory {(ColdKeys * ColdValueBytes) + 1_000_000} maxmemory-policy {policy}");
        _source.Plain.Call("acl setuser shop on nopass +@all ~* db=0");
        await _source.SetTenantsAsync("""{"name":"shop","users":["shop"],"databases":[0],"bytesMax":400000}""");
        var loaded = _source.Plain.Pipeline(
            ["select 2", .. Enumerable.Range(0, ColdKeys).Select(i => $"set cold:{i} {Text(ColdValueBytes)}")]);
        Assert.All(loaded, reply => Assert.Equal("+OK", reply));
        await _source.CtlAsync(
            "changes", "create", "c", "--database", "all", "--match", "hot:*", "--values", "--max-size", "2mb");
        await StartExportAsync();
    }

    private async Task RunRoundAsync(Fault fault)
    {
        var changes = await WriteAsync();
        RequireColdKeys($"before {fault}");
        await InjectAsync(fault);
        var atFault = new Keys(_model);
        changes += await WriteAsync();
        await _source.RelayedAsync("c");
        RequireColdKeys($"after {fault}");
        _source.Plain.Pipeline(
            "select 0", "xgroup create changes:c lazy 0", "xreadgroup group lazy one streams changes:c >");

        var entries = Consume(atFault);

        Safety.Check(_consumed.Count == _model.Count && !_consumed.Except(_model).Any(),
            $"after {fault}, the consumer differs in {string.Join(' ', _model.Except(_consumed).Select(p => p.Key))}");
        if (fault is not (Fault.FlushOfStreams or Fault.FlushOfOthers or Fault.Swap))
            Assert.Equal((fault, changes, false), (fault, entries.Count, entries.Contains("resync")));
    }

    private async Task InjectAsync(Fault fault)
    {
        switch (fault)
        {
            case Fault.FlushOfStreams or Fault.FlushOfOthers:
                var database = fault == Fault.FlushOfStreams ? 0 : 1;
                Assert.Equal(["+OK", "+OK"], _source.Plain.Pipeline($"select {database}", "flushdb"));
                _model = _model.Where(pair => pair.Key.Database != database).ToDictionary();
                break;
            case Fault.Swap:
                Assert.Equal("+OK", _source.Plain.Call("swapdb 0 1"));
                _model = _model.ToDictionary(pair => (1 - pair.Key.Database, pair.Key.Key), pair => pair.Value);
                break;
            case Fault.SourceRestart or Fault.TargetRestart:
                await (fault == Fault.SourceRestart ? _source : _target).RestartAsync();
                break;
            case Fault.ExportRestart:
                await _export!.KillAsync();
                await _export.DisposeAsync();
                await StartExportAsync();
                break;
        }
    }

    /// <summary>No write may be refused. Returns the number of changes.</summary>
    private async Task<int> WriteAsync()
    {
        using var shop = await _source.LogInAsync("shop", rules: "");
        var changes = 0;
        foreach (var (database, client) in ((int, RespClient)[])[(0, shop), (1, _source.Plain)])
        {
            List<(string Command, string Reply)> writes = [($"select {database}", "+OK")];
            for (var i = 0; i < WritesPerBurst / 2; i++)
            {
                var key = $"hot:{_random.Next(HotKeys)}";
                writes.Add(_random.Next(5) == 0
                    ? ($"del {key}", _model.Remove((database, key)) ? ":1" : ":0")
                    : ($"set {key} {_model[(database, key)] = Text(1_000)}", "+OK"));
            }
            Assert.Equal(writes.Select(write => write.Reply), client.Pipeline(writes.Select(write => write.Command)));
            changes += writes.Skip(1).Count(write => write.Reply != ":0");
        }
        return changes;
    }

    /// <summary>Returns the operations of the new entries. A resync loads the keys as they were at the fault, so that
    /// it cannot hide the loss of a later change.</summary>
    private List<string> Consume(Keys atFault)
    {
        List<string> operations = [];
        foreach (Match entry in EntryPattern().Matches(_source.Plain.Call($"xrange changes:c ({_lastId} +")))
        {
            var fields = entry.Groups[2].Value.Split("\", \"").Chunk(2).ToDictionary(pair => pair[0], pair => pair[1]);
            _lastId = entry.Groups[1].Value;
            operations.Add(fields["op"]);
            if (fields.GetValueOrDefault("slots")?.Split('-') is { } slots)
            {
                foreach (var key in _consumed.Keys.Where(key => IsIn(key.Key, slots)).ToArray())
                    _consumed.Remove(key);
                foreach (var (key, value) in atFault.Where(pair => IsIn(pair.Key.Key, slots)))
                    _consumed[key] = value;
            }
            else if (fields["op"] == "write")
            {
                _consumed[(int.Parse(fields["db"]), fields["key"])] = fields["value"];
            }
            else
            {
                _consumed.Remove((int.Parse(fields["db"]), fields["key"]));
            }
        }
        return operations;
    }

    private void RequireColdKeys(string when)
    {
        var count = _source.Plain.Pipeline("select 2", "dbsize")[1];
        var (evicted, used) = (Statistic(_source.Plain, "evicted_keys"), Statistic(_source.Plain, "used_memory"));
        Safety.Check(count == $":{ColdKeys}" && evicted == 0,
            $"{when}, the count of cold keys is {count}, {evicted} keys were evicted, and {used} bytes are used");
    }

    private async Task RequireNoAccessAsync()
    {
        using var shop = await _source.LogInAsync("shop", rules: "");
        var streams = await _source.Api.ChangeStreamsAsync();
        Assert.Equal(2, streams.Length);
        Assert.All(streams, stream => Assert.StartsWith("-NOPERM", shop.Call($"xrange changes:{stream.Name} - +")));
    }

    private void RequireModel(RespClient client, int streams)
    {
        foreach (var database in (int[])[0, 1])
        {
            var keys = _model.Where(pair => pair.Key.Database == database).ToArray();
            Assert.Equal(
                ["+OK", $":{keys.Length + (database == 0 ? streams : 0)}", .. keys.Select(pair => $"\"{pair.Value}\"")],
                client.Pipeline([$"select {database}", "dbsize", .. keys.Select(pair => $"get {pair.Key.Key}")]));
        }
        Assert.Equal(["+OK", $":{ColdKeys}"], client.Pipeline("select 2", "dbsize"));
    }

    private async Task StartExportAsync()
    {
        var export = _export = InProcessCommand.Start(ExportArguments("--follow"));
        await Waiting.UntilAsync(
            () => (export.Output + export.Errors).Contains(" keys copied"), LiveCluster.ReadyTimeout,
            () => export.Output + export.Errors);
    }

    private string[] ExportArguments(string option) =>
    [
        "export", "--admin", $"http://127.0.0.1:{_source.Cluster.AdminPorts[0]}", option,
        "--state", Path.Combine(_source.Cluster.Folder, "export"),
        "--to", $"redis://127.0.0.1:{_target.Cluster.StandalonePorts[0]}",
    ];

    private string Text(int length) => _random.GetHexString(length);
}
