namespace ShardStore.Cli.Settings;

/// <summary>One row of the table of settings, as people read it.</summary>
public abstract record Setting(string Name, string Unit, string Allowed, string Help)
{
    /// <summary>Environment variable: SHARDSTORE_ and the name in capitals.</summary>
    public string Variable => VariableOf(Name);

    /// <summary>The name used by earlier releases, which still works as an option, a variable and a file field.
    /// </summary>
    public string? Alias { get; init; }

    public IReadOnlyList<string> Names => Alias is null ? [Name] : [Name, Alias];

    public abstract string DefaultText { get; }

    /// <summary>True for a setting that stands for "true" when it is given without a value.</summary>
    public bool IsFlag { get; init; }

    /// <summary>The command line may give it several times, and each value counts.</summary>
    public bool IsRepeatable { get; init; }

    public static string VariableOf(string name) => "SHARDSTORE_" + name.Replace('-', '_').ToUpperInvariant();
}

/// <summary>One row with its type. <paramref name="Parse"/> gives null for what is not allowed.</summary>
public sealed record Setting<T>(
    string Name, string Unit, string Allowed, string Help, Func<string, Parsed<T>?> Parse)
    : Setting(Name, Unit, Allowed, Help)
{
    /// <summary>Null: the setting must be given, unless <see cref="DefaultWords"/> says what happens without.</summary>
    public Parsed<T>? Default { get; init; }

    /// <summary>For a default that depends on the machine or on other settings.</summary>
    public string? DefaultWords { get; init; }

    public override string DefaultText => DefaultWords ?? Default?.Value?.ToString() ?? "none (required)";
}

/// <summary>A parsed value; a class, so that null can say "not allowed" for every type.</summary>
public sealed record Parsed<T>(T Value);
