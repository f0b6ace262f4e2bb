using System.Globalization;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>Reads environment variables by the rules of the OpenTelemetry specification: an empty variable is not set,
/// the variable for metrics overrides the general one, and an invalid choice or number is ignored with a warning.
/// </summary>
internal sealed class OtlpVariables(Func<string, string?> environment)
{
    private readonly List<string> _warnings = [];

    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>The name of the variable that sets an exporter option such as HEADERS.</summary>
    public string NameOf(string option) => Text($"OTEL_EXPORTER_OTLP_METRICS_{option}") is null
        ? $"OTEL_EXPORTER_OTLP_{option}"
        : $"OTEL_EXPORTER_OTLP_METRICS_{option}";

    public string? Text(string name) => environment(name)?.Trim() is { Length: > 0 } text ? text : null;

    public bool IsTrue(string name) => Choice(name, "true", "false") == "true";

    public string? Choice(string name, params string[] allowed)
    {
        if (Text(name) is not { } text)
            return null;
        var choice = allowed.FirstOrDefault(word => word.Equals(text, StringComparison.OrdinalIgnoreCase));
        if (choice is null)
            _warnings.Add($"{name}={text} is ignored; the supported values are {string.Join(", ", allowed)}");
        return choice;
    }

    /// <summary>A timeout of 0 means that there is no limit.</summary>
    public int? TimeoutMs(string name)
    {
        if (Text(name) is not { } text)
            return null;
        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds))
            return milliseconds == 0 ? int.MaxValue : milliseconds;
        _warnings.Add($"{name}={text} is ignored; it must be a whole number of milliseconds");
        return null;
    }

    /// <summary>A list such as <c>a=1,b=x%2Cy</c>, whose values are percent-encoded.</summary>
    /// <exception cref="UsageException">An item is not a header. It is not shown, because it may be a secret.
    /// </exception>
    public IReadOnlyList<(string Name, string Value)> Headers(string name)
    {
        var headers = new List<(string, string)>();
        using var trial = new HttpRequestMessage();
        var items = Text(name)?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        foreach (var parts in (items ?? []).Select(item => item.Split('=', 2, StringSplitOptions.TrimEntries)))
        {
            var value = Uri.UnescapeDataString(parts[^1]);
            if (parts.Length < 2 || value.Any(char.IsControl) || !trial.Headers.TryAddWithoutValidation(parts[0], ""))
                throw new UsageException($"{name}: item {headers.Count + 1} must be an HTTP header as name=value");
            headers.Add((parts[0], value));
        }
        return headers;
    }
}
