using System.Diagnostics.CodeAnalysis;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Ends a command, and replaces its reply by an error line. Nothing is rolled back, so a command must check
/// its arguments and the types of its keys before it changes anything.</summary>
public sealed class CommandException(string error = RespErrorText.Syntax) : Exception(error)
{
    /// <summary>Redis would have executed the command, so a script that calls it is rolled back as a whole.</summary>
    public bool IsRestriction { get; init; }

    public static void ThrowIf([DoesNotReturnIf(true)] bool condition, string error = RespErrorText.Syntax)
    {
        if (condition)
            throw new CommandException(error);
    }
}
