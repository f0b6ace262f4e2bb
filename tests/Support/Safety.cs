using System.Diagnostics.CodeAnalysis;
using Xunit.Sdk;

namespace ShardStore.Tests;

/// <summary>Checks that no slow machine can excuse: a lost or doubled write, a history that is not linearizable,
/// replicas that differ, or a node that exited. `./test` never retries after one of them has failed.</summary>
/// <remarks>Every violation is also written to a folder that `./test` reads, so it fails the run even if the test
/// catches the exception, fails first for another reason, or hangs.</remarks>
internal static class Safety
{
    public const string Prefix = "SAFETY VIOLATION: ";

    public static void Check([DoesNotReturnIf(false)] bool holds, string what)
    {
        if (!holds)
            Fail(what);
    }

    /// <summary>Compares like <c>Assert.Equal</c>, so collections are compared by their elements.</summary>
    public static void Equal<T>(T expected, T actual, string what)
    {
        try
        {
            Assert.Equal(expected, actual);
        }
        catch (EqualException difference)
        {
            Fail($"{what}\n{difference.Message}");
        }
    }

    /// <summary>Compares a RESP reply. An error or a closed connection fails as an ordinary assertion, because a slow
    /// machine can cause it; any other reply is a wrong value.</summary>
    public static void Reply(string expected, string reply, string what)
    {
        if (IsError(reply))
            Assert.Equal(expected, reply);
        Equal(expected, reply, what);
    }

    public static bool IsError(string reply) => reply.StartsWith('-') || reply == "closed";

    [DoesNotReturn]
    public static void Fail(string what) => throw new XunitException(Report(what));

    /// <summary>Records a violation without throwing, for code that collects problems. Returns its message.</summary>
    public static string Report(string what)
    {
        Record(what);
        return Prefix + what;
    }

    /// <summary>Returns the file that holds the violation, or null outside `./test`.</summary>
    public static string? Record(string what)
    {
        if (Environment.GetEnvironmentVariable("SHARDSTORE_TEST_VIOLATIONS") is not { Length: > 0 } folder)
            return null;
        var path = Path.Combine(folder, Guid.NewGuid().ToString("N"));
        File.WriteAllText(path, Prefix + what + "\n");
        return path;
    }
}
