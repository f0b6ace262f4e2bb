namespace ShardStore.Node;

/// <summary>The sentence with which the errors of a cluster without a majority end.</summary>
internal static class OutageAdvice
{
    public const string Text = "If most nodes are lost for good, run `shardstore ctl recover plan --lost NAMES`";
}
