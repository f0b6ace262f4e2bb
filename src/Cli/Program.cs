using ShardStore.Cli;
using ShardStore.Storage.Files;

ThisProgram.ConfigureRuntime(args);
// Certificates are public, and that command sets the modes of its keys itself.
if (args is not ["certs", ..])
    PrivateFiles.RestrictProcess();
return await CommandLine.RunAsync(args, new Hosts(), Environment.GetEnvironmentVariable);
