using System.Text;
using DotNext.Net.Cluster.Consensus.Raft;
using ShardStore.Node.Control.Consensus;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage.Encryption;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Ordering;

/// <summary>The conversion and the purge of a log that spans several files, and whose last entries are not committed.
/// </summary>
public sealed class OrderLogRewriteTests : IDisposable, IOrderedState
{
    private const int Entries = 100;
    private const int Committed = 90;

    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-order-log-").FullName;
    private readonly EncryptionKey _key = EncryptionKey.Generate();
    private readonly List<ulong> _applied = [];

    public ulong Position => Committed;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("never", 0)]
    [InlineData("while copying", 0)]
    [InlineData("after copying", 0)]
    [InlineData("while replacing", 0)]
    [InlineData("never", 40)]
    [InlineData("never", Committed)]
    public async Task Every_command_survives_and_none_stays_readable(string crash, int snapshot)
    {
        await OpenAsync(key: null, FillAsync);
        if (snapshot > 0)
            await File.WriteAllBytesAsync(PathOf($"snapshots/{snapshot}-1"), [1]);
        Assert.NotEmpty(PlaintextFiles());
        Interrupt(crash);
        _applied.Clear();

        await OpenAsync(_key, async log =>
        {
            await log.AppendAsync(OrderLogEncryption.Encrypt(EntryOf(Entries + 1), _key));
            await log.FlushAsync();
        });
        await OpenAsync(_key, async log =>
        {
            await log.CommitAsync(Entries + 1);
            await log.WaitForApplyAsync(Entries + 1);
        });

        Assert.Equal(Enumerable.Sequence((ulong)snapshot + 1, Entries + 1UL, 1UL), _applied.Distinct());
        Assert.Empty(PlaintextFiles());
        Assert.Equal([PathOf("log"), PathOf("snapshots")], Directory.GetDirectories(_folder).Order());
    }

    [Theory]
    [InlineData(40)]
    [InlineData(Committed)]
    public async Task A_purge_erases_the_committed_commands_up_to_its_position_and_no_others(int position)
    {
        await OpenAsync(key: null, async log =>
        {
            await FillAsync(log);
            await Waiting.UntilAsync(
                () => log.PurgeAsync(position, default), TimeSpan.FromMinutes(1), () => "commands remain");
            await log.AppendAsync(EntryOf(Entries + 1));
            await log.FlushAsync();
        });
        var stored = string.Concat(PlaintextFiles().Select(File.ReadAllText));
        Assert.Equal(
            Enumerable.Sequence(position + 1, Entries + 1, 1),
            Enumerable.Range(1, Entries + 1).Where(index => stored.Contains($"secret {index} ")));
        _applied.Clear();

        await OpenAsync(key: null, async log =>
        {
            Assert.False(await log.PurgeAsync(Entries, default));
            await log.CommitAsync(Entries + 1);
            await log.WaitForApplyAsync(Entries + 1);
        });

        Assert.Equal(Enumerable.Sequence((ulong)position + 1, Entries + 1UL, 1UL), _applied);
    }

    Task IOrderedState.ApplyAsync(ulong position, byte[] command, CancellationToken token)
    {
        Assert.True(EntryOf((int)position).Content.Span.SequenceEqual(command), $"command {position} has changed");
        _applied.Add(position);
        return Task.CompletedTask;
    }

    Task IOrderedState.SettleAsync(CancellationToken token) => Task.CompletedTask;

    Task IOrderedState.WaitForAsync(ulong position, CancellationToken token) => Task.CompletedTask;

    void IOrderedState.Request(ulong position) => Assert.InRange(position, 1UL, Position);

    private static WholeEntry EntryOf(int index) =>
        new(Encoding.ASCII.GetBytes($"secret {index}".PadRight(50_000)), Term: 1, null, IsConfiguration: false);

    private static async Task FillAsync(OrderLog log)
    {
        for (var index = 1; index <= Entries; index++)
            await log.AppendAsync(EntryOf(index));
        await log.FlushAsync();
        await log.CommitAsync(Committed);
        await log.WaitForApplyAsync(Committed);
    }

    private string PathOf(string name) => Path.Combine(_folder, name);

    private void Interrupt(string crash)
    {
        if (crash == "never")
            return;
        var copy = PathOf(crash == "while copying" ? "encrypting" : "encrypted-log");
        new OrderLogCheck(PathOf("log"), default).CopyTo(copy, command => OrderLogEncryption.Encrypt(command, _key));
        if (crash == "while copying")
            File.Delete(Path.Combine(copy, "data", "1"));
        if (crash != "while replacing")
            return;
        Array.ForEach(Directory.GetDirectories(PathOf("log")), part => Directory.Delete(part, recursive: true));
        Directory.Move(Path.Combine(copy, "data"), PathOf("log/data"));
    }

    private async Task OpenAsync(EncryptionKey? key, Func<OrderLog, Task> use)
    {
        using var files = new OrderDirectory(_folder) { Key = key };
        files.RepairLog(Committed);
        Assert.Null(files.Corruption);
        files.EncryptLog();
        await using var machine = new OrderMachine(files.Snapshots, this, files.Members) { Key = key };
        await machine.RestoreAsync();
        await using var log = new OrderLog(OrderLog.OptionsFor(_folder), files, machine, AmpleSpace.Instance);
        await log.InitializeAsync();
        await use(log);
    }

    private IEnumerable<string> PlaintextFiles() => Directory.GetFiles(_folder, "*", SearchOption.AllDirectories)
        .Where(path => File.ReadAllBytes(path).AsSpan().IndexOf("secret "u8) >= 0);
}
