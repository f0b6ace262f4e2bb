using ShardStore.Tests;

namespace ShardStore.Runner.Tests;

public sealed class LintTests
{
    [LinterFact]
    public async Task New_files_are_linted_and_type_checked_and_old_ones_are_not_even_without_history()
    {
        using var repository = new ScratchRepository();
        repository.Write("training/train.py", "import os\n");
        repository.Write("tools/unquoted", "#!/bin/sh\nrm $1\n");
        repository.Write("tools/unused.py", "import os\n");
        repository.Write("tools/untyped.py", "def twice(x):\n    return 2 * x\n");
        repository.Write("tools/mistyped.py", "count: int = 'one'\n");
        repository.Write("src/undefined.js", "document.title = missing;\ndocument.title = 1;\n");
        var result = await repository.RunAsync(".ci/lint");
        result.AssertOutcome(1, "3 Python and 2 JavaScript files",
            "SC2086", "unused.py:1:1: F401", "untyped.py:1: error", "mistyped.py:1: error", "'missing' is not defined");
        Assert.Contains("undefined.js(2,1): error TS2322", result.Output);
        Assert.DoesNotContain("train.py", result.Output);
        Assert.DoesNotContain("'document'", result.Output);
    }

    private sealed class LinterFactAttribute : FactAttribute
    {
        public LinterFactAttribute() => Skip = OutsidePrograms.Missing("shellcheck", "flake8", "mypy", "npm");
    }
}
