using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Enumerates the databases that the arguments of a command name. It skips whatever cannot be a database,
/// because the command fails then.</summary>
public ref struct NamedDatabases(CommandSpec spec, ArgumentList arguments)
{
    private readonly ArgumentList _arguments = arguments;
    private int _index = spec.Has(CommandFlags.NamesDatabase) ? spec.Keys.Length : arguments.Count;

    public (int Index, int Database) Current { get; private set; }

    public readonly NamedDatabases GetEnumerator() => this;

    public bool MoveNext()
    {
        while (MoveToNumber(out var number))
        {
            Current = (_index, (int)number);
            if (number is >= 0 and < Databases.CountMax)
                return true;
        }
        return false;
    }

    /// <summary>Also stops at the numbers that are out of range.</summary>
    internal bool MoveToNumber(out long number)
    {
        while (++_index < _arguments.Count)
        {
            var isDatabase = spec.Name != "copy" || Token.Is(_arguments[_index - 1], "DB"u8);
            if (isDatabase && Token.TryInteger(_arguments[_index], out number))
                return true;
        }
        number = 0;
        return false;
    }
}
