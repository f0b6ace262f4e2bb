using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Query parameters, checked: each refusal names the parameter, the value and what is allowed.</summary>
internal static class Query
{
    public static long Number(HttpContext http, string name, long usual, (long Min, long Max) range)
    {
        if (!http.Request.Query.TryGetValue(name, out var given))
            return usual;
        if (long.TryParse(given, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number >= range.Min && number <= range.Max)
        {
            return number;
        }
        var allowed = range.Max == long.MaxValue
            ? $"a whole number from {range.Min}"
            : $"a whole number from {range.Min} to {range.Max}";
        throw AdminProblem.BadQuery(name, given.ToString(), allowed);
    }

    /// <summary>Matches the ids in a comma-separated list, or all ids if the parameter is not given.</summary>
    public static Func<long, bool> Filter(HttpContext http, string name)
    {
        if (!http.Request.Query.TryGetValue(name, out var given))
            return _ => true;
        return given.ToString().Split(',')
            .Select(text => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                ? id
                : throw AdminProblem.BadQuery(name, given.ToString(), "comma-separated whole numbers, such as 3,7"))
            .ToHashSet().Contains;
    }

    /// <summary>One of a few words; null when the parameter is not given.</summary>
    public static T? Word<T>(HttpContext http, string name, IReadOnlyList<(string Word, T Value)> words)
        where T : struct
    {
        if (!http.Request.Query.TryGetValue(name, out var given))
            return null;
        foreach (var (word, value) in words)
        {
            if (word == given)
                return value;
        }
        throw AdminProblem.BadQuery(
            name, given.ToString(), "one of " + string.Join(", ", words.Select(known => known.Word)));
    }

    /// <summary>Refuses parameters that would be ignored, such as misspelt ones.</summary>
    public static void Only(HttpContext http, params string[] names)
    {
        foreach (var (name, value) in http.Request.Query)
        {
            if (!names.Contains(name))
                throw AdminProblem.BadQuery(name, value.ToString(),
                    "omitted; the supported parameters are " + string.Join(", ", names));
        }
    }
}
