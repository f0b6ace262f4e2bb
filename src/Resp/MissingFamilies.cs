namespace ShardStore.Resp;

/// <summary>Recognizes the commands of the Redis 8 data types that ShardStore does not have.</summary>
internal static class MissingFamilies
{
    /// <summary>Returns the name of the family, or null.</summary>
    public static string? Of(string command) => command.ToLowerInvariant().Split('.') switch
    {
        ["ft" or "_ft", _] => "search",
        ["ts", _] => "time series",
        ["cf", _] => "cuckoo filters",
        ["cms", _] => "count-min sketches",
        ["topk", _] => "top-k sketches",
        ["tdigest", _] => "t-digests",
        ["vadd" or "vcard" or "vdim" or "vemb" or "vgetattr" or "vinfo" or "vismember" or "vlinks" or "vrandmember"
            or "vrange" or "vrem" or "vsetattr" or "vsim"] => "vector sets",
        ["arcount" or "ardel" or "ardelrange" or "arget" or "argetrange" or "argrep" or "arinfo" or "arinsert"
            or "arlastitems" or "arlen" or "armget" or "armset" or "arnext" or "arop" or "arring" or "arscan"
            or "arseek" or "arset"] => "the array type",
        _ => null,
    };
}
