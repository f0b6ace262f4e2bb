using ShardStore.Engine;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>Defines a change stream. The result's id is that of the definition, also if an equal one exists.</summary>
public sealed record CreateChangeStream(ChangeDefinition Definition) : MetaCommand;

/// <summary>Ends the capture. The streams remain, and a retired definition stands for them until it is deleted too.
/// </summary>
public sealed record DeleteChangeStream(long Id) : MetaCommand;

/// <summary>What commands do to the <see cref="ChangeCatalog"/>.</summary>
internal static class ChangeStreamLedger
{
    private const int RetiredMax = 64;

    /// <summary>A definition that a recovery of the metadata has lost counts as deleted.</summary>
    public static ChangeCatalog CatalogOf(ClusterRecord? cluster) =>
        (cluster?.Changes ?? ChangeCatalog.Empty) is var catalog && catalog.Version < cluster?.NumberFloor
            ? catalog with { Version = cluster.NumberFloor } : catalog;

    /// <summary>Returns why a definition cannot be added, or null if it can or already exists.</summary>
    public static string? Refuse(ChangeCatalog catalog, ChangeDefinition wanted)
    {
        if (catalog.Find(wanted.Name) is not { } existing)
        {
            if (catalog.Retired is { Count: >= RetiredMax } retired)
            {
                return $"{retired.Count} deleted change streams still have their keys, such as "
                    + $"{retired[0].DestinationOf(0)} in database {retired[0].DestinationDatabase()}; delete them";
            }
            return catalog.Definitions.Count < ChangeDefinition.CountMax ? null
                : $"the cluster already has {ChangeDefinition.CountMax} change streams, which is the limit; delete one";
        }
        var differences = OptionsOf(existing).Zip(OptionsOf(wanted)).Where(pair => pair.First != pair.Second)
            .Select(pair => $"{pair.First.Name} is {pair.First.Value}, not {pair.Second.Value}").ToArray();
        return differences is [] ? null : $"the change stream {wanted.Name} exists with other options: "
            + $"{string.Join("; ", differences)}. Delete it first, or choose another name";
    }

    public static MetaResult Create(MetaChange change, CreateChangeStream create)
    {
        var cluster = change.State.Cluster!;
        var catalog = CatalogOf(cluster);
        if (Refuse(catalog, create.Definition) is { } refusal)
            return MetaResult.Refused(refusal);
        if (catalog.Find(create.Definition.Name) is { } existing)
            return MetaResult.Success with { Id = existing.Id };
        var added = create.Definition with
        {
            Id = catalog.Version + 1,
            CreatedMs = change.NowMs,
            Recoveries = cluster.Recoveries,
        };
        change.Set(cluster with
        {
            Changes = catalog with { Version = added.Id, Definitions = [.. catalog.Definitions, added] },
        });
        return MetaResult.Success with { Id = added.Id };
    }

    public static MetaResult Delete(MetaChange change, DeleteChangeStream delete)
    {
        var cluster = change.State.Cluster!;
        var catalog = CatalogOf(cluster);
        List<ChangeDefinition> retired = [.. (catalog.Retired ?? []).Where(each => each.Id != delete.Id)];
        if (Features.ResilientStreams.IsEnabledAt(change.State.FinalizedLevel)
            && catalog.Definitions.FirstOrDefault(each => each.Id == delete.Id) is { } deleted)
            retired.Add(deleted with { Id = catalog.Version + 1, RetiredId = deleted.Id });
        change.Set(cluster with
        {
            Changes = new(catalog.Version + 1, [.. catalog.Definitions.Where(each => each.Id != delete.Id)])
            {
                Retired = retired.Count > 0 ? retired : null,
            },
        });
        return MetaResult.Success;
    }

    private static (string Name, string Value)[] OptionsOf(ChangeDefinition definition) =>
    [
        ("match", $"'{definition.Match}'"),
        ("database", definition.Database == ChangeDefinition.AllDatabases ? "all" : $"{definition.Database}"),
        ("values", definition.HasValues ? "on" : "off"), ("partitions", $"{definition.Partitions}"),
        ("retention", $"{definition.RetentionMs / 1000} s"), ("max-size", $"{definition.BytesMax} bytes"),
        ("max-backlog", $"{definition.BacklogBytesMax} bytes"),
    ];
}
