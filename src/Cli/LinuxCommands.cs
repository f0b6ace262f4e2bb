using System.CommandLine;
using ShardStore.Node;

namespace ShardStore.Cli;

/// <summary>The commands that work only on Linux. They run a node, its storage engine or ONNX Runtime.</summary>
internal static class LinuxCommands
{
    private const string Node = "docker run -p 127.0.0.1:6379:6379 -p 127.0.0.1:8001:8001 shardstore";
    private const string Tool = "docker run --rm -v .:/work -w /work shardstore";

    private static readonly string[] s_nodes = ["node", "dev", RedisServerVerb.Name];

    private static readonly string[] s_tools =
    [
        "demo", "ctl backup", "ctl backup verify", "ctl restore", "export", "forecast evaluate", "simulate",
        "simulate scaling", "simulate train",
    ];

    /// <summary>Makes them fail with the Docker command to use instead.</summary>
    public static void Disable(RootCommand root)
    {
        foreach (var path in s_nodes)
            Disable(root, path, Node);
        foreach (var path in s_tools)
            Disable(root, path, $"{Tool} {path} [options]");
    }

    private static void Disable(Command root, string path, string instead) => path.Split(' ')
        .Aggregate(root, (parent, name) => parent.Subcommands.Single(command => command.Name == name))
        .SetAction(int (_) => throw new UsageException(
            $"{path} runs only on Linux; use the container image: {instead}"));
}
