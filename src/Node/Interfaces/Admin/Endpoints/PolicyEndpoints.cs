using System.Net.Http.Json;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>The balancer's policy: one document for the whole cluster.</summary>
internal sealed class PolicyEndpoints(AdminContext context)
{
    public async Task GetAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        await WriteAsync(http, reading.View.Policy);
    }

    public async Task PutAsync(HttpContext http)
    {
        var given = await GivenAsync(http);
        var reading = await context.ReadAsync(http.RequestAborted);
        var json = Checked(given.Document.GetRawText(), reading);
        var current = reading.View.Policy?.Version ?? 0;
        if (given.Version != current)
        {
            throw AdminProblem.Refused(
                $"version {given.Version}: the policy is now at version {current}; read it again");
        }
        var changed = await context.ChangeAsync(
            new SetPolicy(json) { Replaces = current }, (_, view) => (view.Policy?.Version ?? 0) > current,
            http.RequestAborted);
        await WriteAsync(http, changed.View.Policy, TopologyNames.Warnings(changed, changed.Policy.Topology));
    }

    /// <summary>What a document would change; it is refused for the same reasons as when it is set.</summary>
    public async Task CheckAsync(HttpContext http)
    {
        var given = await GivenAsync(http);
        var body = JsonContent.Create(given, AdminJson.Default.PolicyView);
        await context.WithRoundAsync(
            http,
            (reading, round) =>
            {
                var proposed = PolicyDocument.Parse(Checked(given.Document.GetRawText(), reading));
                var retired = PolicyDocument.RemoveRetired(PolicyDocument.ReadObject(given.Document.GetRawText()));
                var view = PolicyViews.Check(reading, round, proposed) with { WithoutEffect = retired };
                return AdminContext.WriteAsync(http, view, AdminJson.Default.PolicyCheckView);
            },
            body);
    }

    public static Task SchemaAsync(HttpContext http)
    {
        http.Response.ContentType = "application/schema+json";
        return http.Response.WriteAsync(PolicySchema.Write(), http.RequestAborted);
    }

    public async Task VersionsAsync(HttpContext http)
    {
        var reading = await context.ReadAsync(http.RequestAborted);
        var views = PolicyViews.Versions(reading.View.Policies, context.Source.DefaultPolicy);
        await AdminContext.WriteAsync(http, views, AdminJson.Default.IReadOnlyListPolicyVersionView);
    }

    public async Task VersionAsync(HttpContext http)
    {
        var policies = (await context.ReadAsync(http.RequestAborted)).View.Policies;
        var number = Path.Number(http, "version");
        if (number == 0)
        {
            await WriteAsync(http, policy: null);
            return;
        }
        var policy = policies.FirstOrDefault(policy => policy.Version == number)
            ?? throw AdminProblem.UnknownPolicy(
                Path.Text(http, "version"), policies.Select(policy => policy.Version));
        await WriteAsync(http, policy);
    }

    private static async Task<PolicyView> GivenAsync(HttpContext http)
    {
        var given = await AdminContext.BodyAsync(http, AdminJson.Default.PolicyView);
        return given.Document.ValueKind == JsonValueKind.Object
            ? given
            : throw AdminProblem.BadBody(
                "document: is missing or not an object; GET /api/v1/policy shows the format");
    }

    private string Checked(string json, ClusterReading reading)
    {
        try
        {
            json = PolicyTimes.Standardize(json);
            var policy = PolicyDocument.Parse(json);
            ProfileShards.Check(policy.Profiles, reading.View.Map);
            if (policy.Scaling.Mode == ScalingMode.Automatic && context.Source.Options.Scaling.ProviderKind is null)
                throw new PolicyException("$.scaling.mode", $"automatic needs a provider; {ScaleProviders.Advice}");
            TopologyNames.Check(reading, policy.Topology);
            return ProfileShards.ForLevel(reading.View.Level, json);
        }
        catch (PolicyException problem)
        {
            throw AdminProblem.BadPolicy(problem.Message);
        }
    }

    private async Task WriteAsync(HttpContext http, PolicyRecord? policy, string[]? warnings = null)
    {
        var json = policy?.Json ?? PolicyDocument.Write(context.Source.DefaultPolicy);
        using var document = JsonDocument.Parse(json);
        var view = new PolicyView(policy?.Version ?? 0, document.RootElement) { Warnings = warnings };
        await AdminContext.WriteAsync(http, view, AdminJson.Default.PolicyView);
    }
}
