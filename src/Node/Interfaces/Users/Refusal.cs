using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>What a user lacks; the later ones are told first where several rules refuse for several reasons.</summary>
public enum RefusalKind
{
    None,
    Database,
    Command,
    Key,
    Channel,
    Login,
}

/// <summary>Why a user may not send a command.</summary>
/// <param name="Kind">What is lacking.</param>
/// <param name="Index">Argument that it is about.</param>
public readonly record struct Refusal(RefusalKind Kind, int Index)
{
    public const string NoDatabase = "No permissions to access database";

    public static readonly Refusal None;

    /// <summary>What was refused, where it came within another command.</summary>
    public CommandSpec? Inner { get; init; }

    public bool IsNone => Kind == RefusalKind.None;

    /// <summary>The error to answer, in the words of Redis or Valkey.</summary>
    public string Tell(CommandSpec spec) => Kind switch
    {
        RefusalKind.Database => "NOPERM " + NoDatabase,
        RefusalKind.Command => $"NOPERM this user has no permissions to run the '{(Inner ?? spec).Name}' command",
        RefusalKind.Key => "NOPERM this user has no permissions to access one of the keys used as arguments",
        _ => "NOPERM this user has no permissions to access one of the channels used as arguments",
    };
}
