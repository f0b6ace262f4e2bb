using System.Text;

namespace ShardStore.Fuzz.Targets;

/// <summary>The arguments of the commands with many options, as short programs.</summary>
internal sealed class CommandTarget : IFuzzTarget
{
    private const string Pending = "xadd s 1-* f v;xgroup create s g 0;xreadgroup group g c block 1 streams s >;";

    public string Name => "command";

    public IReadOnlyList<byte[]> Corpus { get; } = [.. new[]
    {
        "xadd s maxlen ~ 10 limit 5 * f v;xrevrange s + (1-1 count 2;xread count 1 streams s t 0 $;xtrim s minid = 9",
        Pending + "xclaim s g d 0 1 idle 5 retrycount 2 force lastid 3;xpending s g idle 1 - + 5 d;xack s g 1",
        Pending + "xdel s 1;xreadgroup group g c streams s 0;xautoclaim s g d 0 - count 1 justid",
        Pending + "xsetid s 18446744073709551615 entriesadded 7;xinfo stream s full count 1;xgroup destroy s g",
        "geoadd p ch 180 85.05112878 a -1e1 2 b;geosearchstore p p frommember a bybox 1e5 inf km storedist;geohash p b",
        "zadd p -inf a 1e300 b;geodist p a b ft;georadius p 1 2 9e9 mi count 1 any withcoord;geopos p a",
        Pending + "xnack s g fatal ids 1 1 force;xreadgroup group g d claim 9 streams s >;xackdel s g acked ids 1 1",
        Pending + "xadd s delref idmp p 1 maxlen 1 * f v;xcfgset s idmp-maxsize 1;xdelex s ids 2 1 2",
        "increx n byfloat 1e9 ubound 5 saturate ex 9 enx;hsetex h fnx px 5 fields 1 a 1;hgetex h ex 0 fields 1 a",
        "bf.insert b error 1e-9 capacity 1 expansion 9 items a b c;bf.loadchunk b 3 ab;bf.scandump b 2;bf.debug b",
        "pfadd h a b;pfmerge m h;pfcount h m;pfdebug decode h",
        "rpush l a b;blmove l l left right 0.5;blmpop 0 2 m l left count 9;bzmpop 1e3 1 z max;brpop l 1",
    }.Select(Encoding.Latin1.GetBytes)];

    public void Seal(byte[] input)
    {
        // No checksum.
    }

    public bool Read(byte[] input)
    {
        var shard = new FuzzedShard();
        return Encoding.Latin1.GetString(input).Split(';').All(line => shard.Run(line) is { IsError: false });
    }

    public bool IsRefusal(Exception error) => false;
}
