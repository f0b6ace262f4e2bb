using ShardStore.Cli;

ThisProgram.ConfigureRuntime(args);
return await CommandLine.RunAsync(args, new Hosts(), Environment.GetEnvironmentVariable);
