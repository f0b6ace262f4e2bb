using ShardStore.Engine;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Standby;
using Xunit;

namespace ShardStore.Node.Tests.Standby;

public sealed class MetadataImportTests
{
    private static readonly ShardRange s_parent = new(2, 0, 2047);
    private static readonly ShardRange s_left = new(17, 0, 1500);
    private static readonly ShardRange s_right = new(18, 1501, 2047);
    private static readonly ShardRange s_other = new(3, 2048, 16383);

    [Fact]
    public void A_profile_names_the_shards_of_the_standby_that_have_its_slots()
    {
        var import = ImportOf("""{ "shards": [2] }, { "tag": "a" }""", s_parent);

        var profiles = import.ProfilesFor([new(2, 0, s_other, []), new(41, 0, s_left, []), new(42, 0, s_right, [])]);

        Assert.Equal([("a", ""), (null, "41 42")], profiles.Select(each => (each.Tag, string.Join(' ', each.Shards))));
    }

    [Fact]
    public void The_first_of_two_contradicting_profiles_applies_until_the_standby_has_split_their_shard()
    {
        var import = ImportOf(
            """{ "shards": [17], "growthPercentPerDay": 1 }, { "shards": [18], "growthPercentPerDay": 2 }""",
            s_left, s_right);

        var profile = Assert.Single(import.ProfilesFor([new(40, 0, s_parent, []), new(41, 0, s_other, [])]));

        Assert.Equal((40, 1), (Assert.Single(profile.Shards), profile.GrowthPercentPerDay));
    }

    [Fact]
    public void A_shard_with_unknown_slots_is_not_mistaken_for_the_shard_of_the_standby_with_its_id()
    {
        var import = ImportOf("""{ "shards": [9] }, { "shards": [3] }""");

        var profile = Assert.Single(import.ProfilesFor([new(9, 0, s_parent, []), new(10, 0, s_other, [])]));

        Assert.Equal(10, Assert.Single(profile.Shards));
    }

    private static MetadataImport ImportOf(string profiles, params ShardRange[] ranges) =>
        new("", new ArchivedMetadata([], $$"""{ "profiles": [{{profiles}}] }""", [], []) { ProfileRanges = ranges });
}
