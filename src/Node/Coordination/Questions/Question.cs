using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardStore.Storage.Segments;

namespace ShardStore.Node.Coordination.Questions;

/// <summary>One thing that a node can ask another: the types of its request and its reply, and their places in the
/// wire format.</summary>
public sealed class Question<TRequest, TReply>(
    ControlKind kind, RequestFormat<TRequest> requests, ReplyFormat<TReply> replies)
{
    public ControlKind Kind => kind;

    /// <summary>Whether a reply has a value. Two older questions put one into replies that are not OK.</summary>
    public Func<ControlReply, bool> HasValue { get; init; } = static reply => reply.Ok;

    /// <summary>The request or the reply grows with the cluster, so both are converted in the background.</summary>
    public bool IsLarge { get; init; }

    internal ControlRequest WriteRequest(TRequest request) => requests.Write(request) with { Kind = kind };

    internal TRequest ReadRequest(ControlRequest request) => requests.Read(request);

    internal ControlReply WriteReply(Answer<TReply> answer) => answer.Ok ? replies.Write(answer.Value)
        : ControlReply.Failure(answer.Error) with { MayBeDone = answer.MayBeDone };

    internal Answer<TReply> ReadReply(ControlReply reply) => HasValue(reply) ? replies.Read(reply)
        : new Refusal(reply.Error) { IsUnanswered = reply.IsUnanswered, MayBeDone = reply.MayBeDone };
}

public sealed record RequestFormat<T>(Func<T, ControlRequest> Write, Func<ControlRequest, T> Read);

public sealed record ReplyFormat<T>(Func<T, ControlReply> Write, Func<ControlReply, T> Read);

/// <summary>A request or a reply without content.</summary>
public readonly record struct Empty;

/// <summary>Why a question has no reply.</summary>
public sealed record Refusal(string Error)
{
    /// <summary>The node could not be reached, or did not answer in time.</summary>
    public bool IsUnanswered { get; init; }

    /// <summary>The request may have had its effect nevertheless.</summary>
    public bool MayBeDone { get; init; }
}

/// <summary>Either the reply to a question or a <see cref="Refusal"/>.</summary>
public readonly struct Answer<T>
{
    private readonly Refusal? _refusal;

    private Answer(T? value, Refusal? refusal) => (Value, _refusal) = (value, refusal);

    [MemberNotNullWhen(true, nameof(Value))]
    public bool Ok => _refusal is null;

    public T? Value { get; }

    public string Error => _refusal?.Error ?? "";

    public bool IsUnanswered => _refusal is { IsUnanswered: true };

    public bool MayBeDone => _refusal is { MayBeDone: true };

    public static implicit operator Answer<T>(T value) => new(value, null);

    public static implicit operator Answer<T>(Refusal refusal) => new(default, refusal);
}

/// <summary>The formats that several questions share. A new question should use <see cref="Json"/>.</summary>
internal static class Formats
{
    public static RequestFormat<Empty> NoRequest { get; } = new(_ => new(), _ => default);

    public static ReplyFormat<Empty> NoReply { get; } = new(_ => new() { Ok = true }, _ => default);

    /// <summary>A table of rows of a fixed size.</summary>
    public static ReplyFormat<TRow[]> Rows<TRow>() where TRow : unmanaged => new(
        rows => new() { Ok = true, Reply = MemoryMarshal.AsBytes(rows.AsSpan()).ToArray() },
        reply => MemoryMarshal.Cast<byte, TRow>(reply.Reply).ToArray());

    /// <summary>Compressed JSON in both directions. The context is created only when it is first needed.</summary>
    public static Question<TRequest, TReply> Json<TRequest, TReply>(
        ControlKind kind, Func<JsonSerializerContext> json, bool isLarge = false)
    {
        return new(
            kind,
            new(request => new() { Arguments = [Write(request)] }, request => Read<TRequest>(FirstArgument(request))),
            new(reply => new() { Ok = true, Reply = Write(reply) }, reply => Read<TReply>(reply.Reply)))
        {
            IsLarge = isLarge,
        };

        byte[] Write<T>(T value) => Lz4Block.Pack(JsonSerializer.SerializeToUtf8Bytes(value, typeof(T), json()));

        T Read<T>(byte[] bytes) => (T)JsonSerializer.Deserialize(Lz4Block.Unpack(bytes), typeof(T), json())!;
    }

    public static byte[] FirstArgument(ControlRequest request) => request.Arguments is [var first, ..] ? first : [];
}
