using ShardStore.Node.ClusterState.Events;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>What may be done with models, and how it is told.</summary>
internal static class ModelRules
{
    /// <summary>Three times the shipped one, and a request to the admin server in base64. A model is one entry of the
    /// log and stays in every node's memory.</summary>
    public const int BytesMax = 700 << 10;

    public const int NoteMax = 80;

    public static string? Refuse(ModelSet models, LoadModel load, string sha256)
    {
        if (load.Onnx.Length is 0 or > BytesMax)
            return $"model: has {load.Onnx.Length} bytes; it must have 1 to {BytesMax}";
        if (load.Note.Length > NoteMax || load.Note.Any(char.IsControl))
            return $"note: must be at most {NoteMax} characters, none of them a control character";
        if (models.Acting.Sha256 == sha256)
            return $"this file is identical to {models.Acting}, which is already active";
        if (models.HasPredecessor)
        {
            return $"{models.Acting} was promoted recently and is still on trial; before you load another model, drop "
                + $"{models.Beside} with `ctl model drop` or return to it with `ctl model rollback`";
        }
        return models.Beside?.Sha256 == sha256
            ? $"this file is identical to {models.Beside}, which is already the shadow model"
            : null;
    }

    public static string? Refuse(ModelSet models, MoveModel move) => move.Step switch
    {
        ModelStep.Promote when !models.HasCandidate => "no model is on trial; load one with `ctl model load FILE`",
        ModelStep.RollBack when !models.HasPredecessor => "there is no model to roll back to",
        ModelStep.Drop when models.Beside is null => "there is no shadow model",
        ModelStep.RollBack => Differs(models.Acting, move.Number),
        _ => Differs(models.Beside!, move.Number),
    };

    /// <summary>For the record of events.</summary>
    /// <param name="move">What was done.</param>
    /// <param name="models">What came of it.</param>
    public static EventFields EventOf(MoveModel move, ModelSet models) => new(move.Step switch
    {
        ModelStep.Promote => EventTypes.ModelPromoted,
        ModelStep.RollBack => EventTypes.ModelRolledBack,
        _ => EventTypes.ModelDropped,
    })
    {
        ActiveModel = models.Acting.ToEvent(),
        OtherModel = move.Step == ModelStep.Promote ? models.Beside!.ToEvent() : new EventModel(move.Number),
        Detail = move.Reason,
    };

    private static string? Differs(ModelRecord now, long asked) =>
        now.Number == asked ? null : $"model {asked}: it has been replaced by {now}; check again with `ctl model`";
}
