using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Finds the database of each key of a request, since a transaction can use several.</summary>
public static class DatabaseKeys
{
    public static void Visit<TState>(
        int database, CommandSpec spec, ArgumentList arguments, TState state,
        Action<TState, int, CommandSpec, ReadOnlySpan<byte>> visit)
    {
        if (spec is TransactionStep { Kind: StepKind.Fetch })
        {
            var details = new FieldReader(arguments[2]);
            for (var i = TransactionStep.FirstKey; i < arguments.Count; i++)
            {
                (database, _) = ((int)details.Number(), details.Number());
                visit(state, database, spec, arguments[i]);
            }
        }
        else if (spec.Name == ExecCommand.Name)
        {
            foreach (var command in new ExecCommand.Queued(arguments))
            {
                var queued = ShardCommands.Table.Resolve(command)!;
                if (queued.Name == DatabaseCommands.SelectName)
                    database = DatabaseCommands.Parse(command[1]);
                Visit(database, queued, command, state, visit);
            }
        }
        else if (ShardCommands.Table.Unwrap(spec, ref arguments) is { } inner)
        {
            foreach (var (index, _) in inner.KeysOf(arguments))
                visit(state, database, inner, arguments[index]);
        }
    }
}
