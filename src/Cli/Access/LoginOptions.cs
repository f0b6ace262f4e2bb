using System.CommandLine;
using System.CommandLine.Parsing;
using ShardStore.Node.Interfaces.Admin;

namespace ShardStore.Cli.Access;

/// <summary>`--user` and `--password-file`: as whom a tool logs in, at admin ports and as a client.</summary>
internal static class LoginOptions
{
    public static Command AddTo(Command verb)
    {
        var password = new Option<string>("--password-file")
        {
            Description =
                "File that contains the password. Can also be set with SHARDSTORE_PASSWORD_FILE. Default: no login.",
            HelpName = "path",
            Recursive = true,
        };
        password.Validators.Add(given =>
        {
            var path = TextOf(given);
            if (File.Exists(path))
                AdminLogin.PasswordFile = path;
            else
                given.AddError(
                    $"--password-file '{path}': no such file; it must contain the password on a single line");
        });
        var user = new Option<string>("--user")
        {
            Description = "User to log in as. Can also be set with SHARDSTORE_USER. Default: the default user.",
            HelpName = "name",
            Recursive = true,
        };
        user.Validators.Add(given =>
        {
            if (given.GetResult(password) is null && string.IsNullOrEmpty(AdminLogin.PasswordFile))
                given.AddError($"--user '{TextOf(given)}': has no password; name its file with --password-file");
            else
                AdminLogin.User = TextOf(given);
        });
        verb.Add(user);
        verb.Add(password);
        return verb;
    }

    private static string TextOf(OptionResult given) => given.Tokens.Count > 0 ? given.Tokens[^1].Value : "";
}
