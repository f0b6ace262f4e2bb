using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Tests.Telemetry;

public sealed class HotKeySamplerTests
{
    private const long Second = 1_000_000;
    private readonly HotKeySampler _sampler = new(seed: 1);
    private readonly Invocation _request = new();
    private long _nowMicros = 100 * Second;

    [Theory]
    [InlineData(20)]
    [InlineData(1_000)]
    [InlineData(40_000)]
    public void A_key_with_every_twentieth_request_is_the_only_one_named_at_any_rate(int perSecond)
    {
        Run(seconds: 10, perSecond, i => i % 20 == 0 ? "get hot" : $"get key:{i}");

        var found = Assert.Single(Hottest());
        Assert.Equal("hot", found.Name.ToText());
        Assert.InRange(found.Share, 0.035, 0.065);
        Assert.InRange(found.ReadsPerSecond / perSecond, 0.035, 0.065);
        Assert.Equal(0, found.WritesPerSecond);
    }

    [Fact]
    public void A_key_is_named_soon_after_it_becomes_hot_and_forgotten_when_it_has_cooled()
    {
        Run(seconds: 12, perSecond: 5_000, i => $"get key:{i}");
        Assert.Empty(Hottest());
        Run(seconds: 2, perSecond: 5_000, i => i % 20 == 0 ? "set hot v" : $"get key:{i}");
        Assert.True(Assert.Single(Hottest()).WritesPerSecond > 0);

        _nowMicros += HotKeySampler.WindowSeconds * Second;

        Assert.Empty(Hottest());
    }

    [Fact]
    public void Every_key_of_a_multi_key_command_counts()
    {
        Run(seconds: 10, perSecond: 1_000, i => $"mget a{i} b{i} hot c{i}");

        Assert.InRange(Assert.Single(Hottest()).ReadsPerSecond, 800, 1_200);
    }

    [Fact]
    public void Long_keys_with_the_same_beginning_are_kept_apart()
    {
        var prefix = new string('k', 1000);
        Run(seconds: 1, perSecond: 30, i => $"get {prefix}{i % 2}");

        Assert.Equal([true, true], Hottest().Select(key => key.Name.IsTruncated));
    }

    [Theory]
    [InlineData("636166c3a92031", "caf\u00e9 1")]
    [InlineData("1b5b324a0d0a", @"\x1b[2J\x0d\x0a")]
    [InlineData("61e280ae62", @"a\xe2\x80\xaeb")]
    [InlineData("ff5c78c3", @"\xff\\x\xc3")]
    public void A_name_is_shown_as_visible_text(string hex, string expected) =>
        Assert.Equal(expected, KeyName.Of(Convert.FromHexString(hex)).ToText());

    private void Run(int seconds, int perSecond, Func<int, string> command)
    {
        for (var i = 0; i < seconds * perSecond; i++)
        {
            _request.Arguments.Clear();
            foreach (var word in command(i).Split(' '))
                _request.Arguments.Add(Encoding.UTF8.GetBytes(word));
            _request.Spec = ShardCommands.Table.Resolve(_request.Arguments.List)!;
            _sampler.Add(_request, _nowMicros += Second / perSecond);
        }
    }

    private IReadOnlyList<HotKey> Hottest()
    {
        var counts = new HotKeyCounts();
        _sampler.AddTo(counts, _nowMicros);
        return counts.Hottest(10);
    }
}
