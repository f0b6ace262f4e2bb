namespace ShardStore.Engine;

/// <summary>Since Redis 8.6, modules can attach metadata to a key of any type. It precedes the type in an RDB file and
/// in a DUMP payload: an opcode, the number of classes, and for each class a description of 32 bits and the values that
/// its module has written. ShardStore has no modules, so it can only skip the metadata.</summary>
public static class KeyMetadata
{
    public const byte Opcode = 243;

    private const string Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-";
    private const int ClassesMax = 7;

    /// <summary>The flag with which a module allows a server without that module to load the key.</summary>
    private const int MayBeIgnored = 1;

    /// <summary>Reads what follows the opcode. Returns the name of a class that must not be ignored, if any.</summary>
    public static string? Skip(ref RdbReader reader)
    {
        var count = reader.ReadLength();
        RdbReader.Require(count <= ClassesMax);
        string? required = null;
        for (; count > 0; count--)
        {
            var description = (uint)reader.ReadInteger(sizeof(uint));
            RdbModules.SkipValues(ref reader);
            if ((description & MayBeIgnored) == 0)
                required = NameOf(description);
        }
        return required;
    }

    /// <summary>The upper 24 bits are four characters.</summary>
    private static string NameOf(uint description) =>
        string.Concat(Enumerable.Range(1, 4).Select(place => Alphabet[(int)(description >> (32 - (6 * place))) & 63]));
}
