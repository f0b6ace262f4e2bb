namespace ShardStore.Tests.Histories;

/// <summary>What a collection should do. Its value is its elements, separated by commas. The first letter of a key
/// gives its type: a list (l) or a stream (x) keeps the order of insertion, and the others (h, s, z) are sorted. A pop
/// takes the first element, except that a set may give any.</summary>
public static class CollectionModel
{
    public static string? ValueOf(string key, IEnumerable<string> elements) =>
        string.Join(',', key[0] is 'l' or 'x' ? elements : elements.Order(StringComparer.Ordinal)) is [_, ..] text
            ? text : null;

    public static bool TryApply(Operation operation, string? value, out string? next)
    {
        var elements = value?.Split(',') ?? [];
        if (operation.Kind == OperationKind.Add)
        {
            next = ValueOf(operation.Key, elements.Append(operation.Value!));
            return true;
        }
        var popped = operation.Key[0] == 's' && elements.Contains(operation.Result)
            ? operation.Result : elements.FirstOrDefault();
        next = ValueOf(operation.Key, elements.Where(element => element != popped));
        return !operation.IsKnown || operation.Result == popped;
    }
}
