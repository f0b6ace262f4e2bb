using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Turns everything that goes wrong in a request into one RFC 9457 document. A stack trace never leaves the
/// node.</summary>
internal sealed class ProblemWriter(ILogger logger)
{
    public async Task RunAsync(HttpContext http, RequestDelegate next)
    {
        try
        {
            await next(http);
            if (http.Response is { HasStarted: false, StatusCode: 404 or 405 })
                await WriteAsync(http, OfStatus(http));
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            // Nobody is left to answer.
            http.Abort();
        }
        catch (Exception failure)
        {
            if (http.Response.HasStarted)
                throw;
            await WriteAsync(http, OfFailure(http, failure));
        }
    }

    private ProblemView OfFailure(HttpContext http, Exception failure) => failure switch
    {
        AdminProblem problem => problem.View,
        TimeoutException => AdminProblem.Later("the node did not respond in time; try again, or use another node").View,
        JsonException json => AdminProblem.BadBody(
            $"the body is not valid JSON for {http.Request.Method} {http.Request.Path}: {json.Message}").View,
        BadHttpRequestException bad => new AdminProblem(
            bad.StatusCode, "bad-request", "Invalid request", bad.Message).View,
        _ => Unexpected(http, failure),
    };

    private ProblemView Unexpected(HttpContext http, Exception failure)
    {
        AdminLog.Failed(logger, http.Request.Method, http.Request.Path, failure);
        return new AdminProblem(
            500, "internal", "Internal error",
                "the request failed because of an internal error; see the node's log").View;
    }

    private static ProblemView OfStatus(HttpContext http) => http.Response.StatusCode == 404
        ? AdminProblem.UnknownPath(http.Request.Path).View
        : AdminProblem.UnknownMethod(
            http.Request.Method, http.Request.Path, http.Response.Headers.Allow.ToString()).View;

    private static Task WriteAsync(HttpContext http, ProblemView problem)
    {
        http.Response.StatusCode = problem.Status;
        if (problem.Status == 503)
            http.Response.Headers.RetryAfter = "1";
        // A browser would ask for the password over the page, which has a form for it.
        if (problem.Status == 401 && !http.Request.Headers.ContainsKey("Sec-Fetch-Mode"))
            http.Response.Headers.WWWAuthenticate = "Basic realm=\"ShardStore\"";
        return http.Response.WriteAsJsonAsync(
            problem, AdminJson.Default.ProblemView, ProblemView.ContentType, http.RequestAborted);
    }
}
