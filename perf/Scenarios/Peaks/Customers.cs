using System.Text;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Resp;
using ShardStore.Tests.Redis;

namespace ShardStore.Scenarios.Peaks;

/// <summary>Customers with one hash tag each, which are spread evenly over the slots. Nine of their ten requests run
/// a script over a stored value, so that a node's CPU follows the rate and the clients need little.</summary>
internal sealed class Customers
{
    public const int Count = 32;

    private const int ValueBytes = 1000;
    private const int Variants = 1000;
    private const int KeysPerFill = 250;
    private const string Checksum =
        "local s, n = redis.call('get', KEYS[1]), 0 for i = 1, #s do n = n + s:byte(i) end return n";

    private readonly int _keys;
    private readonly string[] _tags;
    private readonly string[] _values;
    private readonly byte[][][] _requests;

    /// <param name="seed">Selects the tags and the values.</param>
    /// <param name="keys">Of each customer.</param>
    public Customers(int seed, int keys)
    {
        var random = new Random(seed);
        _keys = keys;
        _tags = [.. All.Select(customer => Enumerable.Range(1000 * seed, 100_000).Select(number => $"c{number}")
            .First(tag => SlotOf(tag) * Count / HashSlot.Count == customer))];
        _values = [.. Enumerable.Range(0, 20 * Variants).Select(_ => Value(random))];
        _requests = [.. All.Select(customer => Enumerable.Range(0, Variants).Select(variant => variant % 10 == 0
            ? Encode("SET", Key(customer, random.Next(keys)), _values[random.Next(_values.Length)])
            : Encode("EVAL_RO", Checksum, "1", Key(customer, random.Next(keys)))).ToArray())];
    }

    public static IEnumerable<int> All => Enumerable.Range(0, Count);

    public IEnumerable<int> In(ShardView shard) =>
        All.Where(customer => SlotOf(_tags[customer]) is var slot && slot >= shard.FirstSlot && slot <= shard.LastSlot);

    public byte[] NextRequest(int customer, Random random) => _requests[customer][random.Next(Variants)];

    public void Fill(int customer, RespClient leader)
    {
        foreach (var keys in Enumerable.Range(0, _keys).Chunk(KeysPerFill))
        {
            leader.SendRaw(Encode(["MSET", .. keys.SelectMany(
                key => new[] { Key(customer, key), _values[((customer * _keys) + key) % _values.Length] })]));
            Assert.Equal("+OK", leader.Read());
        }
    }

    private static int SlotOf(string tag) => HashSlot.Of(Encoding.ASCII.GetBytes(tag));

    private static byte[] Encode(params string[] words) => Encoding.ASCII.GetBytes(
        $"*{words.Length}\r\n{string.Concat(words.Select(word => $"${word.Length}\r\n{word}\r\n"))}");

    /// <summary>Records with random identifiers, which compress about as well as real JSON.</summary>
    private static string Value(Random random) => string.Concat(Enumerable.Range(0, ValueBytes / 50).Select(_ =>
        $$"""{"id":"{{random.NextInt64():x16}}","state":"paid","amount":{{random.Next(99_999)}}},"""))[..ValueBytes];

    private string Key(int customer, int key) => $"{{{_tags[customer]}}}:{key}";
}
