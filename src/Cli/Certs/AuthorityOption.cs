using System.CommandLine;
using ShardStore.Node.Network.Tls;

namespace ShardStore.Cli.Certs;

/// <summary>`--ca`: whose certificates are believed at admin ports that speak https.</summary>
internal static class AuthorityOption
{
    public static Command AddTo(Command verb)
    {
        var option = new Option<string>("--ca")
        {
            Description = "CA certificates (PEM) used to verify nodes that use TLS. Or set "
                + "SHARDSTORE_TLS_CA_FILE. Default: the system's trusted CAs.",
            HelpName = "path",
            Recursive = true,
        };
        option.Validators.Add(given =>
        {
            var path = given.Tokens.Count > 0 ? given.Tokens[^1].Value : "";
            if (File.Exists(path))
                AdminTrust.AuthorityFile = path;
            else
                given.AddError($"--ca '{path}': no such file; must be a PEM file");
        });
        verb.Add(option);
        return verb;
    }
}
