using ShardStore.Storage.Faster;
using Xunit;

namespace ShardStore.Storage.Tests.Store;

public sealed class FasterInternalsTests
{
    [Fact]
    public void A_library_that_lacks_a_member_is_rejected_with_its_name()
    {
        var failure = Assert.Throws<FileLoadException>(() => new FasterInternals(typeof(Version)));

        Assert.StartsWith("ShardStore requires exactly Microsoft.FASTER.Core 2.6.5, but build ", failure.Message);
        Assert.Contains("the field Version.hlog is missing", failure.Message);
    }
}
