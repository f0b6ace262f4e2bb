using System.Text.Json;
using ShardStore.Balancer;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Cli.Backup;

/// <summary>Compares what a restore has put into the cluster's metadata with the backup. An earlier release may have
/// spelled the same policy or rules differently, so both sides are parsed.</summary>
internal static class MetadataComparison
{
    public static void RequirePolicy(JsonElement expected, JsonElement actual)
    {
        if (Normalize(expected) != Normalize(actual))
            throw Difference("the balancing policy");

        static string Normalize(JsonElement policy) => PolicyDocument.Write(PolicyDocument.Parse(policy.GetRawText()));
    }

    public static void RequireSettings(
        IReadOnlyDictionary<string, string> expected, IReadOnlyDictionary<string, string> actual)
    {
        foreach (var (name, value) in expected)
        {
            if (actual.GetValueOrDefault(name) != value)
                throw Difference($"the setting {name}");
        }
    }

    public static void RequireUsers(IReadOnlyDictionary<string, string> expected, UsersRestoredView actual)
    {
        foreach (var (name, rules) in expected.Where(user => !(actual.DefaultKept && user.Key == User.DefaultName)))
        {
            if (actual.Users.GetValueOrDefault(name) is not { } stored
                || UserRules.Read(name, stored).TellRules() != UserRules.Read(name, rules).TellRules())
                throw Difference($"the user '{User.Display(name)}'");
        }
    }

    private static BackupException Difference(string what) =>
        new($"{what} was restored, but now differs from the backup; is somebody else changing this cluster?");
}
