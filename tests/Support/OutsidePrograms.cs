namespace ShardStore.Tests;

/// <summary>The programs and libraries that a machine with only the .NET SDK may lack. A test that uses one names it in
/// <see cref="ToolFactAttribute"/> or a similar attribute, and is skipped without it. A style test enforces that.
/// </summary>
internal static class OutsidePrograms
{
    public const string Chromium = "/usr/bin/chromium";
    public const string Docker = "docker";
    public const string FakeTime = "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1";
    public const string Git = "git";
    public const string Haproxy = "/usr/sbin/haproxy";
    public const string Ip = "ip";
    public const string Kubectl = "/usr/bin/kubectl";
    public const string Micromamba = "micromamba";
    public const string Nft = "nft";
    public const string Node = "node";
    public const string Npm = "npm";
    public const string Prlimit = "/usr/bin/prlimit";
    public const string Promtool = "/usr/bin/promtool";
    public const string Python = "/usr/bin/python3";
    public const string PythonOnnx = "/usr/lib/python3/dist-packages/onnx/__init__.py";
    public const string PythonPackages = "/usr/lib/python3/dist-packages/";
    public const string PythonTorch = "/usr/lib/python3/dist-packages/torch/__init__.py";
    public const string RedisBenchmark = "/usr/bin/redis-benchmark";
    public const string RedisCli = "/usr/bin/redis-cli";
    public const string RedisPy = "/usr/lib/python3/dist-packages/redis/cluster.py";
    public const string RedisServer = "/usr/bin/redis-server";
    public const string Sidekiq = "/usr/bin/sidekiq";
    public const string Ss = "ss";
    public const string Strace = "/usr/bin/strace";
    public const string SystemdAnalyze = "/usr/bin/systemd-analyze";
    public const string Unshare = "/usr/bin/unshare";

    /// <summary>The reason to skip a test, or null if everything is installed.</summary>
    public static string? Missing(params string[] programs)
    {
        var missing = Array.FindAll(programs, program => Find(program) is null);
        return missing.Length == 0 ? null : $"{string.Join(", ", missing)} is not installed";
    }

    /// <summary>Checks an absolute path, or searches the PATH for a name.</summary>
    public static string? Find(string program) => Environment.GetEnvironmentVariable("PATH")!.Split(':')
        .Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);
}
