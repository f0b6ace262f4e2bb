using ShardStore.Client;
using ShardStore.Resp;

namespace ShardStore.Cli.Export;

/// <summary>A key together with its database.</summary>
internal readonly record struct KeyName(ulong Database, KvBytes Key)
{
    public override string ToString() =>
        $"'{RespErrorText.Show(Key.Span)}'{(Database == 0 ? "" : $" in database {Database}")}";
}
