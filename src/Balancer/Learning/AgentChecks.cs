namespace ShardStore.Balancer.Learning;

/// <summary>Refuses an agent whose numbers do not fit together or are none.</summary>
internal static class AgentChecks
{
    private const int MembersMin = 2;
    private const int MembersMax = 64;

    /// <summary>Of a weight: a share of cost is never near it.</summary>
    private const double WeightMax = 1e6;

    /// <exception cref="AgentException">On the first thing that is wrong.</exception>
    public static void Check(AgentShape shape)
    {
        var known = ClusterContext.Figures.Select(figure => figure.Name).ToArray();
        if (!shape.Figures.SequenceEqual(known))
        {
            throw new AgentException("$.figures",
                $"lists {string.Join(", ", shape.Figures)}; this release expects {string.Join(", ", known)}");
        }

        Row("$.means", shape.Means, known.Length);
        Row("$.deviations", shape.Deviations, known.Length);
        for (var i = 0; i < known.Length; i++)
        {
            if (shape.Deviations[i] <= 0)
            {
                throw new AgentException($"$.deviations[{i}]", $"{shape.Deviations[i]} must be greater than 0");
            }
        }

        Rows("$.ownCost", shape.OwnCost);
        CheckArms(shape.Arms);
    }

    private static void CheckArms(ArmShape[] arms)
    {
        var names = KnobArm.All.Select(arm => arm.Name).ToList();
        if (arms.Length < 2 || arms[0].Name != names[0])
        {
            throw new AgentException("$.arms", $"must have at least two entries, starting with '{names[0]}'");
        }

        for (var arm = 0; arm < arms.Length; arm++)
        {
            var path = $"$.arms[{arm}]";
            if (!names.Contains(arms[arm].Name))
            {
                throw new AgentException(path + ".name",
                    $"'{arms[arm].Name}' is not a known setting; use one of {string.Join(", ", names)}");
            }

            var members = arms[arm].Members;
            if (arm == 0 ? members.Length != 0 : members.Length is < MembersMin or > MembersMax)
            {
                throw new AgentException(path + ".members", $"has {members.Length} entries; "
                    + (arm == 0 ? "the untuned setting must have none" : $"it must have {MembersMin} to {MembersMax}"));
            }

            for (var member = 0; member < members.Length; member++)
            {
                Rows($"{path}.members[{member}]", members[member]);
            }
        }
    }

    private static void Rows(string path, double[][] rows)
    {
        if (rows.Length != ObjectiveParts.Count)
        {
            throw new AgentException(path, $"has {rows.Length} rows; {ObjectiveParts.Count} are needed");
        }

        for (var part = 0; part < rows.Length; part++)
        {
            Row($"{path}[{part}]", rows[part], 1 + ClusterContext.Count);
        }
    }

    private static void Row(string path, double[] row, int length)
    {
        if (row is null || row.Length != length)
        {
            throw new AgentException(path, $"has {row?.Length ?? 0} numbers; {length} are needed");
        }

        for (var i = 0; i < row.Length; i++)
        {
            // Written so that what is no number fails too.
            if (!(Math.Abs(row[i]) <= WeightMax))
            {
                throw new AgentException($"{path}[{i}]",
                    $"{row[i]} is out of range; it must be from {-WeightMax} to {WeightMax}");
            }
        }
    }
}
