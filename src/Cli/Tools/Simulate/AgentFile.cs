using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Learning;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Cli.Tools.Simulate;

/// <summary>An agent's state as a file, in the format of the cluster metadata, with a checksum file next to it.
/// </summary>
internal static class AgentFile
{
    /// <summary>Returns null for an offline agent of release 1.0.0 or 1.1.0, which holds nothing of use.</summary>
    /// <exception cref="ForecastModelException">The file cannot be read, or does not match its checksum.</exception>
    /// <exception cref="JsonException">It is not an agent file.</exception>
    public static LearningState? Read(string path)
    {
        var json = JsonElement.Parse(ForecastModelFile.Read(path));
        if (json.ValueKind == JsonValueKind.Object && json.TryGetProperty("arms", out _))
            return null;
        return LearningRecord.FromJson(json)?.State is { } state && state.IsWellFormed()
            ? state
            : throw new JsonException("is not an agent file; write one with `simulate train --out`");
    }

    public static void Write(string path, LearningState state)
    {
        var bytes = Encoding.UTF8.GetBytes($"{new LearningRecord { State = state, Choices = [] }.ToJson()}\n");
        try
        {
            File.WriteAllBytes(path, bytes);
            File.WriteAllText(
                path + ".sha256", $"{Convert.ToHexStringLower(SHA256.HashData(bytes))}  {Path.GetFileName(path)}\n");
        }
        catch (UnauthorizedAccessException e)
        {
            throw new SimulateException($"{path} cannot be written: {e.Message}", e);
        }
    }
}
