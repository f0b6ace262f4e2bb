using System.Text;

namespace ShardStore.Engine.Tests;

public sealed class StreamProducerDumpTests
{
    private readonly Replicas _shard = new();

    [Fact]
    public void A_restored_stream_recognizes_repeated_messages()
    {
        string[] options = ["idmp shop pay-1", "idmp shop pay-2", "idmpauto bot", $"idmp p {new string('x', 2_000)}"];
        _shard.WriteAt(Features.DumpedProducers.Level - 1, "xadd k idmp older 1 * f v");
        _shard.Write("xgroup create k g 0", "xreadgroup group g c streams k >");
        var ids = _shard.Write([.. options.Append("idmp older 1").Select(option => $"xadd k {option} * f v")]);

        var dump = Copy();

        Assert.Contains("\x04shop\x02\x05pay-1", dump);
        Assert.Equal(dump, Dump("copy"));
        Assert.Equal(ids, _shard.Write([.. options.Append("idmp older 1").Select(each => $"xadd copy {each} * f v")]));
        Assert.Equal(":5", _shard.Read("xlen copy"));
        Assert.True(_shard.AreEqual);
    }

    [Fact]
    public void A_restored_stream_keeps_its_limits()
    {
        _shard.Write("xadd k * f v", "xcfgset k idmp-maxsize 1");

        Copy();

        Assert.Equal(":4", _shard.Write([.. "aba".Select(id => $"xadd copy idmp p {id} * f v"), "xlen copy"])[^1]);
    }

    [Fact]
    public void A_stream_whose_ids_have_expired_has_the_older_format()
    {
        _shard.Write("xadd k idmp p 1 * f v");
        Assert.Equal((char)RdbType.StreamWithProducers, Dump("k")[0]);

        _shard.NowMs += 101_000;

        Assert.Equal((char)RdbType.CountedStream, Dump("k")[0]);
    }

    private string Dump(string key) => Encoding.Latin1.GetString(_shard.Call("dump", key).Bytes.Span);

    private string Copy()
    {
        var dump = Dump("k");
        var restore = Replicas.Request("restore copy 0");
        restore.Arguments.Add(Encoding.Latin1.GetBytes(dump));
        Assert.Equal("+OK", _shard.Write([restore])[0]);
        return dump;
    }
}
