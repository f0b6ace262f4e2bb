using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Tests;
using Xunit.Runner.InProc.SystemConsole;

namespace ShardStore.Cluster.Tests.Forecasts;

/// <summary>A program that is not ours and forecasts with our code: this test project, run by
/// <see cref="TelemetryTests"/>.</summary>
internal static class HostedForecast
{
    public static async Task<int> Main(string[] arguments)
    {
        if (TestRunner.IsCalled(arguments))
            return await ConsoleRunner.Run(arguments);
        if (!LstmForecaster.TryLoadShipped(out var lstm, out var problem))
        {
            Console.Error.WriteLine(problem);
            return 1;
        }
        using (lstm)
        {
            var history = Enumerable.Range(0, 300).Select(i => 100 + (50 * Math.Sin(i / 5.0))).ToArray();
            var input = new ForecastInput(history, SeriesShape.WithoutSeason(60));
            var forecast = lstm.Forecast(input, 30);
            Console.WriteLine($"forecast by {forecast.Method}: {forecast.State}");
            return forecast.State == ForecastState.Ok ? 0 : 1;
        }
    }
}
