namespace ShardStore.Cli.Tests;

public class UsageTests
{
    [Fact]
    public void An_example_that_is_too_wide_is_explained_below()
    {
        const string example = "shardstore ctl why 7           why shard 7 moves or stays";
        Assert.Equal(["  " + example], Examples.Fitted(example, 80));
        Assert.Equal(
            ["  shardstore ctl why 7", "      why shard 7 moves", "      or stays"], Examples.Fitted(example, 26));
        Assert.Equal(["  shardstore ctl status"], Examples.Fitted("shardstore ctl status", 10));
    }

    public static TheoryData<string, string> BadUsages => new()
    {
        { "", "expected one of node, dev, demo, ctl, bench, import, export, forecast" },
        { "nodee", "'nodee' is not recognized; did you mean 'node'? (see shardstore --help)" },
        { "xyzzy", "'xyzzy' is not recognized; expected one of node, dev, demo, ctl, bench, import, export, forecast" },
        { "ctl stauts", "'stauts' is not recognized; did you mean 'status'? (see shardstore ctl --help)" },
        { "ctl migr", "did you mean 'migrations' or 'migrate'?" },
        { "ctl status --jsno", "did you mean '--json'?" },
        { "node --join-exsting=a:1", "'--join-exsting' is not recognized; did you mean '--join-existing'?" },
        { "node --join-existing", "--join-existing <host:port> is missing its value. Adds this node to a running" },
        { "node --enter --id n2", "--enter <host:port> is missing its value" },
        { "ctl status --admin", "is missing its value" },
        { "ctl why help", "SHARD|MIGRATION 'help': must be" },
        { "dev --nodes 0", "--nodes '0' (from the command line): must be a whole number from 1 to 32" },
        { "dev --nodes -3", "--nodes" },
        { "dev --nodes 2 --replicas 3", "--replicas '3' (from the command line): must be at most --nodes 2" },
        { "dev --nodes 1 --replicas 1 --admin-port 7101", "the client port 7001 and the peer port 7101" },
        { "dev --admin-port 7002", "--admin-port '7002' (from the command line): must leave room" },
        { "dev --colour", "'--colour' is not recognized; expected one of --nodes, --shards" },
        { "dev --balancer best", "must be one of off, reactive, predictive" },
        { "dev --password-file /no/such", "--password-file '/no/such' (from the command line): no such file" },
        { "demo --nodes 2",
            "--replicas (default 3): must be at most --nodes 2, because a node holds only one replica" },
        { "demo --nodes 1 --replicas 1", "--nodes '1' (from the command line): must be a whole number from 2 to 16" },
        { "demo --speed 0", "--speed '0' (from the command line): must be a number from 0.001" },
        { "demo --admin-port 7503", "--admin-port '7503' (from the command line): must leave room for 5 ports" },
        { "demo --seconds 5", "--seconds '5' (from the command line): must be a whole number from 10 to 3600" },
        { "node --dir /tmp/x", "--id is missing; specify 1 to 64 letters" },
        { "node --id n1 --dir x --listen 7001", "--listen '7001' (from the command line): must be an IP address" },
        { "node --id n1 --dir x --listen ::1", "--listen '::1'" },
        { "node --id n1 --dir x --listen 0.0.0.0:7001", "use a loopback address such as 127.0.0.1, or --allow-remote" },
        { "node --id n1 --dir x --peer-listen 127.0.0.1:7001", "must differ from --listen 127.0.0.1:7001" },
        {
            "node --id n1 --dir x --admin-listen 0.0.0.0:8001",
            "other machines could connect without TLS and a login; set --tls-admin and --password-file"
        },
        { "node --id a/b --dir x", "--id 'a/b'" },
        { "node --id n1 --dir x --join a,b", "--join 'a,b' (from the command line): must be comma-separated" },
        { "node --id n1 --dir x --heartbeat-ms 500", "must be at most a third of --election-ms 1000" },
        { "node --id n1 --dir x --loops 65", "must be a whole number from 1 to 64" },
        { "node --id n1 --dir x --capacity-cores NaN", "must be a number from 0.05 to 1024" },
        { "node --id n1 --dir x --config /no/such/file", "--config '/no/such/file': cannot be read" },
        { "bench --seconds 0", "--seconds '0' (from the command line): must be a whole number from 1 to 86400" },
        { "bench --verify --value 8", "--value" },
        { "bench --password-file /no/such", "--password-file '/no/such': no such file; it must contain the password" },
        { "bench --tls --tls-ca-file /no/such", "--tls-ca-file '/no/such' (from the command line): no such file" },
        { "bench --tls --tls-key-file a.key", "--tls-key-file 'a.key' (from the command line): needs --tls-cert-file" },
        { "bench --distribution hot", "must be one of uniform, zipf, hotspot" },
        { "forecast", "expected one of evaluate" },
        { "forecast evaluate", "--data is missing; specify a path" },
        { "forecast evaluate --data /no/such/folder", "--data '/no/such/folder' (from the command line): does not" },
        { "forecast evaluate --data . --models magic", "must be all, or a comma-separated list of naive, snaive" },
        { "forecast evaluate --data . --html /no/such/x.html", "must be a file in an existing directory" },
        { "forecast evaluate --data . --stride 0", "--stride '0' (from the command line): must be a whole number" },
        { "ctl", "expected one of status, nodes, shards" },
        { "ctl status --password-file /no/such",
            "--password-file '/no/such': no such file; it must contain the password" },
        { "ctl status --user app", "--user 'app': has no password; name its file with --password-file" },
        { "ctl status --admin ftp://x", "must be a URL such as http://127.0.0.1:8001" },
        { "ctl migrate 7 --from n1", "--to is missing" },
        { "ctl backup", "--to is missing; specify a path" },
        { "ctl backup --to x --rate 0", "--rate '0' (from the command line): must be a number from 0.1 to 100000" },
        { "ctl backup --to x --fast", "'--fast' is not recognized; expected one of --to, --rate" },
        { "ctl restore --merge", "--from is missing; specify a path" },
        { "ctl restore --from x --into y", "'--into' is not recognized; expected one of --from, --at, --key-file" },
        { "ctl restore --from x --exclude-file /no/such", "--exclude-file '/no/such': cannot be read" },
        { "ctl restore --from x --exclude", "--exclude <pattern> is missing its value" },
        { "ctl restore --from x --exclude a --exclude", "--exclude <pattern> is missing its value" },
        { "ctl restore --from x --exclude --dry-run", "--exclude <pattern> is missing its value" },
        { "ctl restore --from x --exclude a b", "'b' is not recognized" },
        { "ctl series", "expected one of export, import" },
        { "ctl series export --metric size", "--metric 'size' (from the command line): must be one of readsPerSecond" },
        { "ctl series export --out /no/such/x.csv", "must be a file in an existing directory" },
        { "ctl series export --step 0", "--step '0' (from the command line): must be a whole number from 1 to 86400" },
        { "ctl series import /no/such.csv", "FILE '/no/such.csv': does not exist; specify a CSV trace" },
        { "ctl plan --nodes 1", "--nodes '1' (from the command line): must be + and a whole number from 1 to 64" },
        { "ctl plan --nodes +0", "--nodes '+0' (from the command line): must be + and a whole number from 1 to 64" },
        { "ctl plan --nodes +65", "--nodes '+65' (from the command line): must be + and a whole number from 1 to 64" },
        { "ctl plan --days 15", "--days '15' (from the command line): must be a whole number from 1 to 14" },
        { "ctl plan --drain a/b", "--drain 'a/b' (from the command line): must be 1 to 64 letters, digits" },
        { "ctl migrate seven --from n1 --to n2", "SHARD 'seven': must be a whole number" },
    };

    [Theory]
    [MemberData(nameof(BadUsages))]
    public async Task Bad_usage_is_one_line_and_exit_code_2(string line, string expected)
    {
        var run = await CliRun.OfAsync(line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(2, run.ExitCode);
        Assert.Contains(expected, run.Errors);
        Assert.StartsWith("shardstore: ", run.Errors);
        Assert.Single(run.Errors.TrimEnd('\n').Split('\n'));
        Assert.Empty(run.Output);
    }

    [Theory]
    [InlineData("--help")]
    [InlineData("dev --help")]
    [InlineData("demo --help")]
    [InlineData("node -h")]
    [InlineData("ctl --help")]
    [InlineData("help")]
    [InlineData("ctl help")]
    [InlineData("help ctl")]
    [InlineData("ctl help backup")]
    [InlineData("bench --help")]
    [InlineData("forecast --help")]
    [InlineData("forecast evaluate --help")]
    [InlineData("simulate --help")]
    [InlineData("simulate train --help")]
    [InlineData("ctl backup --help")]
    [InlineData("ctl restore --help")]
    [InlineData("ctl plan --help")]
    [InlineData("ctl series --help")]
    [InlineData("ctl series export --help")]
    [InlineData("ctl series import --help")]
    public async Task Help_ends_with_examples_and_exits_0(string line)
    {
        var run = await CliRun.OfAsync(line.Split(' '));
        Assert.Equal(0, run.ExitCode);
        Assert.Contains("Examples:", run.Output);
        Assert.Empty(run.Errors);
    }

    [Theory]
    [InlineData("import --from redis://sesame#1@127.0.0.1:1")]
    [InlineData("import --from redis://ann:sesame/x@127.0.0.1:1")]
    [InlineData("import --from redis://sesame@127.0.0.1:1")]
    [InlineData("import --from sesame@127.0.0.1:1")]
    [InlineData("import redis://:sesame@127.0.0.1:1")]
    [InlineData("import --source-password=sesame")]
    [InlineData("export --to dump.rdb --format redis://:sesame@127.0.0.1:1")]
    [InlineData("ctl status --admin http://ann:sesame@127.0.0.1:1")]
    [InlineData("ctl status --admin=redis://ann:sesame@127.0.0.1:1")]
    [InlineData("ctl restore --from redis://:sesame@127.0.0.1:1 --admin 127.0.0.1:1")]
    [InlineData("bench --endpoints redis://:sesame@127.0.0.1:1")]
    [InlineData("bench --endpoints 127.0.0.1:1,password=sesame")]
    [InlineData("node --join redis://:sesame@127.0.0.1:1")]
    public async Task No_error_repeats_a_password(string line)
    {
        var run = await CliRun.OfAsync(line.Split(' '));
        Assert.NotEqual(0, run.ExitCode);
        Assert.DoesNotContain("sesame", run.Output + run.Errors);
    }

    [Fact]
    public async Task Version_is_printed()
    {
        var run = await CliRun.OfAsync("--version");
        Assert.Equal(0, run.ExitCode);
        Assert.Matches(@"^\d+\.\d+\.\d+", run.Output);
    }

    [Theory]
    [InlineData("http://127.0.0.1:1")]
    [InlineData("127.0.0.1:1")]
    public async Task A_node_that_does_not_answer_is_exit_code_1_with_advice(string admin)
    {
        var run = await CliRun.OfAsync("ctl", "status", "--admin", admin);
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("http://127.0.0.1:1/ does not answer", run.Errors);
        Assert.Contains("--admin URL", run.Errors);
    }
}
