using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Disks;

/// <summary>Random work of every kind that takes disk space. Any of it may be refused for lack of space.</summary>
internal sealed class DiskWorkload(LiveCluster cluster, AdminApi api, RespClient client, Random random)
{
    private const int BurstBytes = 8 << 20;
    private const int RestoredKeys = 200;

    /// <summary>The length of each key's value, or null if the key may have expired or its last write is in doubt.
    /// </summary>
    private readonly Dictionary<string, int?> _keys = [];
    private int _streams;

    public int RejectedBursts { get; private set; }

    private string Backup => Path.Combine(cluster.Folder, "backup");

    public async Task PrepareAsync()
    {
        string[] keys = [.. Enumerable.Range(0, RestoredKeys).Select(number => $"restored:{number}")];
        Assert.All(client.Pipeline(keys.Select(key => $"SET {key} {Text(20_000)}")), r => Assert.Equal("+OK", r));
        await Ctl.RunAsync(cluster.AdminPorts[0], "backup", "--to", Backup);
        Array.ForEach(keys, key => _keys[key] = null);
        Assert.True(TryDelete(keys));
    }

    public async Task StepAsync()
    {
        var shards = await api.ShardsAsync();
        var shard = shards[random.Next(shards.Length)];
        switch (random.Next(20))
        {
            case 0 or 1 when shard.Leader is { } from:
                await api.TryMigrateAsync(shard.Id, from, from == "n1" ? "n2" : "n1");
                break;
            case 2:
                await api.TryReshardAsync(new ReshardRequest("split", [shard.Id]));
                break;
            case 3 when _streams < 2:
                await TryCtlAsync("changes", "create", $"c{_streams++}", "--values", "--max-size", "4mb");
                break;
            case 4:
                await TryCtlAsync("restore", "--from", Backup, "--merge", "--temp", cluster.Folder);
                break;
            case 5 or 6:
                TryDelete([.. _keys.Keys.Where(_ => random.Next(10) == 0)]);
                break;
            default:
                WriteBurst();
                break;
        }
    }

    public void CheckValues()
    {
        foreach (var keys in _keys.Where(key => key.Value is not null).Chunk(100))
        {
            Safety.Equal(
                keys.Select(key => $":{key.Value}").ToArray(),
                client.Pipeline(keys.Select(key => $"STRLEN {key.Key}")), "the lengths of the acknowledged values");
        }
    }

    /// <summary>In random order, so that no segment of a store is dead as a whole before the end.</summary>
    public bool TryDeleteAll()
    {
        var keys = _keys.Keys.ToArray();
        random.Shuffle(keys);
        return TryDelete(keys);
    }

    private bool TryDelete(string[] keys)
    {
        var areDeleted = true;
        foreach (var batch in keys.Chunk(100))
        {
            foreach (var (key, reply) in batch.Zip(client.Pipeline(batch.Select(key => $"DEL {key}"))))
            {
                areDeleted &= reply is ":0" or ":1";
                if (reply is ":0" or ":1" && !key.StartsWith("restored:", StringComparison.Ordinal))
                    _keys.Remove(key);
                else
                    _keys[key] = null;
            }
        }
        return areDeleted;
    }

    /// <summary>The tombstone of a long key takes as much space as its record.</summary>
    private void WriteBurst()
    {
        var (keyBytes, valueBytes) = random.GetItems([(4_000, 4), (4_000, 4), (16, 4_000), (16, 50_000)], 1)[0];
        var (isCompressible, expires, overwrites) = (random.Next(5) == 0, random.Next(6) == 0, random.Next(6) == 0);
        var count = BurstBytes / (keyBytes + valueBytes);
        var keys = overwrites ? _keys.Keys.Take(count / 8) : Enumerable.Range(0, count).Select(_ => Text(keyBytes));
        foreach (var batch in keys.ToArray().Chunk(Math.Max(1, count / 16)))
        {
            var replies = client.Pipeline(batch.Select(key => $"SET {key} "
                + (isCompressible ? new string('x', valueBytes) : Text(valueBytes)) + (expires ? " PX 2000" : "")));
            foreach (var (key, reply) in batch.Zip(replies).Where(pair => !IsRejection(pair.Second)))
                _keys[key] = reply == "+OK" && !expires && !key.Contains(':') ? valueBytes : null;
            if (Array.Exists(replies, IsRejection))
            {
                RejectedBursts++;
                return;
            }
        }
    }

    private static bool IsRejection(string reply) => reply.StartsWith("-MISCONF", StringComparison.Ordinal);

    private Task<ToolResult> TryCtlAsync(params string[] words) =>
        InProcessCommand.RunAsync(["ctl", "--admin", $"http://127.0.0.1:{cluster.AdminPorts[0]}", .. words]);

    private string Text(int length)
    {
        var bytes = new byte[length / 4 * 3];
        random.NextBytes(bytes);
        return Convert.ToBase64String(bytes);
    }
}
