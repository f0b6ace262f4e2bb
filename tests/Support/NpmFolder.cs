namespace ShardStore.Tests;

/// <summary>A folder with a package-lock.json, beside the tests' program.</summary>
internal static class NpmFolder
{
    /// <summary>Installs what the lock file names, unless that is there already. No package's script is run.</summary>
    public static async Task InstallAsync(string folder)
    {
        var installed = Path.Combine(folder, "installed-package-lock.json");
        var wanted = await File.ReadAllTextAsync(Path.Combine(folder, "package-lock.json"));
        if (File.Exists(installed) && await File.ReadAllTextAsync(installed) == wanted)
            return;
        var npm = await ToolProcess.RunAsync(
            OutsidePrograms.Npm, "ci", "--engine-strict", "--ignore-scripts", "--no-audit", "--no-fund",
            "--prefix", folder);
        npm.Checked();
        await File.WriteAllTextAsync(installed, wanted);
    }
}
