using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using ShardStore.Cli.Ctl;

namespace ShardStore.Cli;

/// <summary>Adds examples to the end of every command's help: most people read only those.</summary>
internal static class Examples
{
    internal static readonly Dictionary<string, string[]> ByCommand = new()
    {
        ["shardstore"] =
        [
            "shardstore dev                            start three local nodes; try redis-cli -c -p 7001",
            "shardstore ctl status                     show a summary of the cluster",
        ],
        ["dev"] =
        [
            "shardstore dev                            clients on 7001-7003, dashboard on http://127.0.0.1:8001/",
            "shardstore dev --nodes 5 --processes      five nodes, each in its own process",
            "shardstore dev --nodes 1 --replicas 1     the smallest cluster",
            "shardstore dev --tls --password-file pw   with TLS and a password; prints how to connect",
        ],
        ["demo"] =
        [
            "shardstore demo                           replay the built-in trace with both balancers",
            "shardstore demo --scaling                 watch a cluster grow before a peak and shrink afterward",
            "shardstore demo --trace requests.csv      columns timestamp,value: the demand on one hot shard",
            "shardstore demo --trace shards.csv        columns timestamp,a,b,…: one shard per column",
            "shardstore demo --json > demo.json        save all measurements of both runs",
        ],
        ["node"] =
        [
            "shardstore node --id n1 --dir /var/lib/shardstore --join 10.0.0.1:7101,10.0.0.2:7101,10.0.0.3:7101 \\",
            "                --listen 10.0.0.1:7001 --peer-listen 10.0.0.1:7101 --admin-listen 10.0.0.1:8001 \\",
            "                --standalone-listen 10.0.0.1:6379 --allow-remote",
            "shardstore node --id n4 --dir /var/lib/shardstore --join-existing 10.0.0.1:8001 --listen 10.0.0.4:7001 …",
            "                                          add a node to a running cluster",
            "SHARDSTORE_ID=n1 shardstore node --config node.json",
        ],
        ["redis-server"] =
        [
            "shardstore redis-server --dir data --port 6380 --requirepass secret",
        ],
        ["shardstore import"] =
        [
            "shardstore import --from dump.rdb --verify",
            "shardstore import --from redis://10.0.0.9:6379 --follow    copy, then apply changes until Ctrl-C",
            "shardstore import --from redis://10.0.0.9:6379 --verify    catch up and compare, at the cut-over",
        ],
        ["shardstore export"] = ["shardstore export --to dump.rdb", "shardstore export --to dump.rdb --format valkey"],
        ["bench"] =
        [
            "shardstore bench --seconds 30 --reads 0.9 --distribution zipf",
            "shardstore bench --rate 20000 --json > run.json",
            "shardstore bench --verify                 check that no acknowledged write is lost",
        ],
        ["forecast"] =
        [
            "shardstore forecast evaluate --data traces/            evaluate every method on every trace",
        ],
        ["evaluate"] =
        [
            "shardstore forecast evaluate --data traces/            print a table for each set of series",
            "shardstore forecast evaluate --data traces/ --models naive,lstm,acting --only 'aws_*' --threads 2",
            "shardstore forecast evaluate --data traces/ --stride 20            a quick check from every 20th point",
            "shardstore forecast evaluate --data traces/ --html report.html --csv series.csv --json > scores.json",
            "shardstore forecast evaluate --data held-out/ --model new.onnx     evaluate your own model",
        ],
        ["certs"] = ["shardstore certs --nodes n1=10.0.0.1,n2=10.0.0.2,n3=10.0.0.3"],
        ["simulate"] =
        [
            "shardstore simulate --trace traces/                    compare all balancers on a directory of traces",
            "shardstore simulate --trace shards.csv --balancer reactive,predictive --nodes 5 --seeds 10",
            "shardstore simulate --scenario all --seeds 10 --json > scores.json",
            "shardstore simulate --scenario office,ramp --days 2 --html report.html   timelines of load and moves",
            "shardstore simulate --scenario all --without forecasts               measure the benefit of forecasts",
            "shardstore simulate --scenario day-phases --nodes 100 --shards 5000 --forecasters baselines",
        ],
        ["scaling"] = ["shardstore simulate scaling --trace traces/ --lead-minutes 15 --json"],
        ["scale"] = ["shardstore ctl scale --watch", "shardstore ctl scale --mode automatic --max-nodes 6"],
        ["train"] =
        [
            "shardstore simulate train --scenario office --days 4 --hidden costly-moves --out agent.json",
            "shardstore simulate --scenario office --balancer predictive,learned --agent agent.json",
        ],
        ["series"] =
        [
            "shardstore ctl series export --out load.csv",
            "shardstore ctl --admin http://10.0.1.1:8001 series import load.csv",
        ],
        ["export"] =
        [
            "shardstore ctl series export --out load.csv              15 days of requests, one column per shard",
            "shardstore ctl series export --metric cpuMicrosPerSecond --step 60 > cpu.csv",
            "shardstore forecast evaluate --data load.csv             backtest the forecasts on it",
        ],
        ["import"] =
        [
            "shardstore ctl series import load.csv                    import the output of `ctl series export`",
            "shardstore ctl series import reads.csv --metric readsPerSecond",
        ],
        ["plan"] =
        [
            "shardstore ctl plan                                      the next week, with and without one more node",
            "shardstore ctl plan --nodes +2 --drain n1 --days 14      replace n1 with two new nodes",
            "shardstore ctl plan --policy growth.json --json          assume the growth in the file's `profiles`",
        ],
        ["split"] =
        [
            "shardstore ctl split 3 --watch                     split in the middle, and wait for the result",
            "shardstore ctl split 3 --at 600,700                create three shards",
        ],
        ["merge"] = ["shardstore ctl merge 3 4 --watch"],
        ["backup"] =
        [
            "shardstore ctl backup --to /backup/monday          a rerun transfers only changed shards",
            "shardstore ctl backup --to /backup/$(date +%F)     keep one generation per day",
            "shardstore ctl --admin http://10.0.0.1:8001 backup --to /backup/monday --rate 20 --json",
            "shardstore ctl backup start --to s3://bucket/prod --retention 14d --key-file /etc/shardstore/backup.key",
            "shardstore ctl backup start --retention 2w         change the running backup",
            "shardstore ctl backup verify --from /backup/monday",
        ],
        ["restore"] =
        [
            "shardstore ctl --admin http://10.0.1.1:8001 restore --from /backup/monday",
            "shardstore ctl restore --from /backup/monday --verify",
            "shardstore ctl restore --from /backup/monday --merge    overwrite existing keys",
            "shardstore ctl restore --from s3://bucket/prod --at 10m --with-users --with-policy --with-settings",
            "shardstore ctl restore --from s3://bucket/prod --at 2031-05-04T13:30:00Z --match 'cart:*' --dry-run",
        ],
        ["standby"] =
        [
            "shardstore ctl standby status",
            "shardstore ctl --admin http://10.0.0.1:8001 standby demote     on the primary",
            "shardstore ctl --admin http://10.0.1.1:8001 standby promote    then on the standby",
            "shardstore ctl standby reseed --from s3://bucket/second-site --yes",
        ],
        ["recover"] =
        [
            "shardstore ctl recover plan --lost n2,n3",
            "shardstore ctl recover apply --lost n2,n3 --yes",
        ],
        ["ctl"] =
        [
            "shardstore ctl status --watch",
            "shardstore ctl migrate 7 --to n2 --watch",
            "shardstore ctl why 7                      explain shard 7; `ctl why m17` explains a migration",
            "shardstore ctl veto 5 --minutes 120       block recommendation 5 for two hours",
            "shardstore ctl backup --to /backup/monday",
            "shardstore ctl --admin https://10.0.0.1:8001 --ca ca.crt --user ann --password-file pw status",
            "shardstore ctl shards --json | jq '.[] | select(.leader == \"n1\") | .id'",
        ],
    };

    public static void Show(Command root)
    {
        foreach (var option in root.Options.OfType<HelpOption>())
            option.Action = new HelpWithExamples((HelpAction)option.Action!);
    }

    /// <summary>On a narrow screen what explains a command stands below it.</summary>
    internal static IEnumerable<string> Fitted(string line, int width)
    {
        const string indent = "  ";
        var gap = line.LastIndexOf("   ", StringComparison.Ordinal);
        var isExplained = gap > 0 && line[..gap].Trim().Length > 0;
        if (indent.Length + line.Length < width || !isExplained)
            return [indent + line];
        var below = indent + indent + indent;
        return
        [
            indent + line[..gap].TrimEnd(),
            .. WordWrap.Lines(line[gap..].Trim(), width - below.Length - 1).Select(part => below + part),
        ];
    }

    internal sealed class HelpWithExamples(HelpAction help) : SynchronousCommandLineAction
    {
        // `shardstore --help` must work although a verb is missing.
        public override bool ClearsParseErrors => true;

        public override int Invoke(ParseResult parsed)
        {
            var exitCode = help.Invoke(parsed);
            var command = parsed.CommandResult.Command;
            var name = command is RootCommand ? "shardstore" : command.Name;
            ColumnHelp.Write(name, parsed.InvocationConfiguration.Output);
            var isVerb = parsed.CommandResult.Parent == parsed.RootCommandResult;
            if (!(isVerb && ByCommand.TryGetValue("shardstore " + name, out var lines))
                && !ByCommand.TryGetValue(name, out lines))
                return exitCode;
            var into = parsed.InvocationConfiguration.Output;
            into.WriteLine("Examples:");
            var width = into == Console.Out && !Console.IsOutputRedirected ? Console.WindowWidth : int.MaxValue;
            foreach (var line in lines.SelectMany(line => Fitted(line, width)))
                into.WriteLine(line);
            into.WriteLine();
            return exitCode;
        }
    }
}
