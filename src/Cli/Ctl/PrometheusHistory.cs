using System.Globalization;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Cli.Ctl;

/// <summary>Reads a load history with a range query. A series with the label <c>slots</c> is that of a range of slots,
/// and one without it is the total.</summary>
internal sealed class PrometheusHistory(Uri server, string? query)
{
    public const string DefaultMetric = "redis_commands_processed_total";

    private const int ResponseBytesMax = 256 << 20;

    /// <summary>A rate needs at least two scrapes within its window.</summary>
    private const int WindowSecondsMin = 120;

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    /// <summary>The URL without its user and password.</summary>
    private string Root =>
        server.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/');

    /// <summary>The steps that begin from <paramref name="firstS"/> on, in Unix seconds.</summary>
    public async Task<SlotColumns> ReadAsync(long firstS, int stepSeconds, int steps, CancellationToken stop)
    {
        var text = query ?? $"sum(rate({DefaultMetric}[{Math.Max(WindowSecondsMin, stepSeconds)}s]))";
        // A rate describes the time before its timestamp, so each step is asked for at its end.
        var (startS, endS) = (firstS + stepSeconds, firstS + ((long)steps * stepSeconds));
        using var response = await GetAsync(
            $"query_range?query={Uri.EscapeDataString(text)}&start={startS}&end={endS}&step={stepSeconds}", stop);
        (string, double[])[] columns;
        try
        {
            columns = [.. response.RootElement.GetProperty("data").GetProperty("result").EnumerateArray()
                .Select(series => (NameOf(series), ValuesOf(series, startS, stepSeconds, steps)))];
        }
        catch (Exception e) when (
            e is KeyNotFoundException or InvalidOperationException or FormatException or IndexOutOfRangeException)
        {
            throw Problem("the response is not the result of a range query");
        }
        if (!columns.Any(column => column.Item2.Any(double.IsFinite)))
            throw Problem($"the query {text} has no values; pass another one with --query");
        if (columns.Count(column => column.Item1 == SlotColumns.Total) > 1)
            throw Problem($"the query {text} returns several series without the label slots; wrap it in sum(…)");
        return new SlotColumns(columns, Problem);
    }

    private async Task<JsonDocument> GetAsync(string path, CancellationToken stop)
    {
        using var handler = new SocketsHttpHandler { AllowAutoRedirect = false };
        using var http = new HttpClient(handler);
        (http.Timeout, http.MaxResponseContentBufferSize) = (s_timeout, ResponseBytesMax);
        if (server.UserInfo.Length > 0)
        {
            http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
                "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(server.UserInfo))));
        }
        try
        {
            using var response = await http.GetAsync(new Uri($"{Root}/api/v1/{path}"), stop);
            var body = await response.Content.ReadAsByteArrayAsync(stop);
            return response.IsSuccessStatusCode ? JsonDocument.Parse(body)
                : throw Problem($"the query failed with status {(int)response.StatusCode}{ErrorOf(body)}");
        }
        catch (JsonException)
        {
            throw Problem("the response is not JSON; check that this is the root URL of a Prometheus server");
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !stop.IsCancellationRequested)
        {
            throw Problem($"the request failed ({e.Message})");
        }
    }

    private static string ErrorOf(byte[] body)
    {
        try
        {
            return JsonElement.Parse(body) is { ValueKind: JsonValueKind.Object } root
                && root.TryGetProperty("error", out var error) ? $": {error}" : "";
        }
        catch (JsonException)
        {
            return "";
        }
    }

    private string NameOf(JsonElement series) =>
        !series.GetProperty("metric").TryGetProperty("slots", out var label) ? SlotColumns.Total
        : SlotColumns.IsName($"slots {label}") ? $"slots {label}"
        : throw Problem($"the label slots is '{label}', but must be a slot or a range such as 0-5460");

    private double[] ValuesOf(JsonElement series, long startS, int stepSeconds, int steps)
    {
        double[] values = [.. Enumerable.Repeat(double.NaN, steps)];
        foreach (var point in series.GetProperty("values").EnumerateArray())
        {
            var step = Math.Round((point[0].GetDouble() - startS) / stepSeconds);
            // Prometheus writes infinities as +Inf and -Inf, which are gaps like NaN.
            if (step < 0 || step >= steps || !double.TryParse(
                    point[1].GetString(), CultureInfo.InvariantCulture, out var value) || !double.IsFinite(value))
                continue;
            values[(int)step] = value is >= 0 and <= LoadCode.LargestValue ? value
                : throw Problem($"{point[1]} is not a valid load; use a query that returns a rate");
        }
        return values;
    }

    private SeriesException Problem(string what) => new($"Prometheus at {Root}: {what}");
}
