using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Scripting;

/// <summary>The replies of FUNCTION LIST and FUNCTION STATS.</summary>
internal static class FunctionReplies
{
    private const string EngineName = "LUA";

    public static void WriteLibraries(RespWriter reply, FunctionLibrary[] libraries, bool hasCode)
    {
        reply.WriteArrayHeader(libraries.Length);
        foreach (var library in libraries)
        {
            reply.WriteMapHeader(hasCode ? 4 : 3);
            reply.Field("library_name").WriteBulk(library.Name);
            reply.Field("engine").WriteBulk(EngineName);
            reply.Field("functions").WriteArrayHeader(library.Functions.Length);
            foreach (var function in library.Functions)
                WriteFunction(reply, function);
            if (hasCode)
                reply.Field("library_code").WriteBulk(library.Source);
        }
    }

    public static void WriteStats(RespWriter reply, ScriptDirectory scripts)
    {
        reply.WriteMapHeader(2);
        reply.Field("running_script");
        if (scripts.Running.All.FirstOrDefault(script => script.IsFunction) is { } running)
            WriteRunning(reply, running);
        else
            reply.WriteNull();
        reply.Field("engines").WriteMapHeader(1);
        reply.Field(EngineName).WriteMapHeader(2);
        reply.Field("libraries_count").WriteInteger(scripts.State.Libraries.Count);
        reply.Field("functions_count").WriteInteger(scripts.State.Functions.Count);
    }

    private static void WriteFunction(RespWriter reply, FunctionDeclaration function)
    {
        reply.WriteMapHeader(3);
        reply.Field("name").WriteBulk(function.Name);
        reply.Field("description");
        if (function.Description is { } description)
            reply.WriteBulk(description);
        else
            reply.WriteNull();
        var flags = LuaProgram.NamesOf(function.Flags);
        reply.Field("flags").WriteSetHeader(flags.Length);
        Array.ForEach(flags, reply.WriteSimple);
    }

    private static void WriteRunning(RespWriter reply, RunningScript running)
    {
        reply.WriteMapHeader(3);
        reply.Field("name").WriteBulk(running.Call.Current?.Name ?? "");
        reply.Field("command").WriteArrayHeader(running.Command.Length);
        Array.ForEach(running.Command, reply.WriteBulk);
        reply.Field("duration_ms").WriteInteger(running.DurationMs);
    }

    private static RespWriter Field(this RespWriter reply, string name)
    {
        reply.WriteBulk(name);
        return reply;
    }
}
