using System.CommandLine;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using ShardStore.Cli.Access;
using ShardStore.Cli.Certs;
using ShardStore.Cli.Ctl;
using ShardStore.Cli.Tools;
using ShardStore.Client;
using ShardStore.Node;
using ShardStore.Node.Interfaces.Admin;

namespace ShardStore.Cli;

/// <summary>The program's face: verbs, one-line errors, exit codes, signals.</summary>
public static partial class CommandLine
{
    private const string Description =
        "A replicated, sharded key-value store that moves shards before a node is overloaded. It works with any Redis "
        + "client.";

    public static async Task<int> RunAsync(string[] args, IHosts hosts, Func<string, string?> environment)
    {
        using var stop = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => Stop(signal, stop));
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => Stop(signal, stop));
        return await RunAsync(args, Build(hosts, environment), Console.Out, Console.Error, stop.Token);
    }

    internal static async Task<int> RunAsync(
        string[] args, RootCommand root, TextWriter output, TextWriter errors, CancellationToken stop = default)
    {
        var parsed = Parse(root, Array.ConvertAll(RedisServerVerb.Normalize(args), Spelled));
        if (parsed.Errors.Count > 0 && parsed.Action is not Examples.HelpWithExamples)
            return Fail(ExitCode.BadUsage, UsageText.Of(parsed));
        try
        {
            // No time-out of the parser's: how long a drain may take is the host's decision.
            var configuration = new InvocationConfiguration
            {
                EnableDefaultExceptionHandler = false,
                ProcessTerminationTimeout = null,
                Output = output,
                Error = errors,
            };
            return await parsed.InvokeAsync(configuration, stop);
        }
        catch (UsageException e)
        {
            return Fail(ExitCode.BadUsage, e.Message);
        }
        catch (AdminProblemException e)
        {
            return Fail(ExitCode.Failed, e.Message);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCode.Done;
        }
        catch (IOException e)
        {
            // A port in use, a full disk, a directory that is locked: the message says which.
            return Fail(ExitCode.Failed, e.Message);
        }

        int Fail(int exitCode, string line)
        {
            errors.WriteLine("shardstore: " + WithoutPasswords(line, args).ReplaceLineEndings(" "));
            return exitCode;
        }
    }

    internal static RootCommand Build(IHosts hosts, Func<string, string?> environment)
    {
        var root = new RootCommand(Description)
        {
            NodeVerb.Build(hosts, environment),
            DevVerb.Build(hosts, environment),
            DemoVerb.Build(hosts, environment),
            LoginOptions.AddTo(AuthorityOption.AddTo(CtlVerb.Build(environment))),
            LoginOptions.AddTo(BenchVerb.Build(environment)),
            LoginOptions.AddTo(AuthorityOption.AddTo(ImportVerb.Build(environment))),
            LoginOptions.AddTo(AuthorityOption.AddTo(ExportVerb.Build(environment))),
            ForecastVerb.Build(environment),
            SimulateVerb.Build(environment),
            CertsVerb.Build(environment),
            RedisServerVerb.Build(hosts, environment),
        };
        if (!OperatingSystem.IsLinux())
            LinuxCommands.Disable(root);
        Examples.Show(root);
        return root;
    }

    /// <summary>The word "help" means --help wherever it is not the value of an argument or option.</summary>
    private static ParseResult Parse(RootCommand root, string[] args)
    {
        var parsed = root.Parse(args);
        return parsed.UnmatchedTokens is ["help", ..]
            ? root.Parse([.. args.Where(argument => argument != "help"), "--help"])
            : parsed;
    }

    /// <summary>--Memory_MB as --memory-mb.</summary>
    private static string Spelled(string argument) =>
        OptionName().Replace(argument, name => name.Value.Replace('_', '-').ToLowerInvariant());

    [GeneratedRegex("^--[A-Za-z][A-Za-z0-9_-]*(?==|$)")]
    private static partial Regex OptionName();

    /// <summary>A message may repeat any argument, also a URL that was given in the wrong place.</summary>
    private static string WithoutPasswords(string line, string[] args)
    {
        foreach (var value in args.Select(each => OptionName().IsMatch(each) ? each.Split('=', 2)[^1] : each))
        {
            if (Credentials.Hide(value) is var hidden && hidden == value)
                continue;
            // As part of a full path, the URL has lost one of its slashes.
            line = line.Replace(value, hidden, StringComparison.Ordinal)
                .Replace(value.Replace("//", "/", StringComparison.Ordinal), hidden, StringComparison.Ordinal);
        }
        return line;
    }

    /// <summary>The first signal drains; a second one means now, which the runtime's own handling does.</summary>
    private static void Stop(PosixSignalContext signal, CancellationTokenSource stop)
    {
        if (stop.IsCancellationRequested)
            return;
        signal.Cancel = true;
        ShutdownDeadline.Start();
        stop.Cancel();
    }
}
