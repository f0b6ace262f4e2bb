using System.CommandLine;
using ShardStore.Cli.Tools.Evaluate;

namespace ShardStore.Cli.Tools;

/// <summary>`forecast`: what can be done with forecasts away from a cluster.</summary>
internal static class ForecastVerb
{
    public static Command Build(Func<string, string?> environment) =>
        new("forecast", "Evaluate the accuracy of demand forecasts.")
        {
            EvaluateCommand.Build(environment),
        };
}
