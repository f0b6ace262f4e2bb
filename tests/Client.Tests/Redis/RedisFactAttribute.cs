using ShardStore.Tests;
using Xunit;

namespace ShardStore.Client.Tests;

/// <summary>A test against real Redis processes; skipped, and saying so, where none is installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class RedisFactAttribute : FactAttribute
{
    public RedisFactAttribute() => Skip = OutsidePrograms.Missing(RedisCluster.ServerPath, RedisCluster.CommandPath);
}
