using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ShardStore.Node.Network.Tls;
using ShardStore.Node.Tests.Transport;
using ShardStore.Tests;

namespace ShardStore.Node.Tests.Tls;

[Trait("Category", Categories.Slow)]
public sealed class TlsStoreTests : IDisposable
{
    private readonly TestCertificates _certificates = new();
    private readonly TestPeer.LineLogger _log = new();

    public void Dispose() => _certificates.Dispose();

    [Fact]
    public async Task A_new_certificate_is_taken_once_it_and_its_key_are_there()
    {
        await using var store = TlsStore.Open(_certificates.OptionsOf("n1"), _log)!;
        var before = store.Current.Certificate.Thumbprint;
        // As if the files were replaced one by one, and slowly.
        File.Copy(_certificates.At("n2.key"), _certificates.At("n1.key"), overwrite: true);
        await _log.Until("Failed to reload the TLS files");
        Assert.Equal(before, store.Current.Certificate.Thumbprint);
        File.Copy(_certificates.At("n2.crt"), _certificates.At("n1.crt"), overwrite: true);
        await _log.Until("TLS certificate \"CN=n2\"");
        Assert.NotEqual(before, store.Current.Certificate.Thumbprint);
    }

    [Fact]
    public async Task A_renewed_certificate_without_a_needed_usage_is_not_loaded()
    {
        await using var store = TlsStore.Open(_certificates.OptionsOf("n1"), _log)!;
        var before = store.Current;
        _certificates.IssueForServer("n1");
        await _log.Until("lacks the extended key usage clientAuth");
        Assert.Same(before, store.Current);
    }

    [Fact]
    public async Task A_CA_that_expires_before_the_certificate_counts_for_it()
    {
        using var authority = X509Certificate2.CreateFromPemFile(
            _certificates.At("ca.crt"), _certificates.At("ca.key"));
        using var key = authority.GetECDsaPrivateKey()!;
        var request = new CertificateRequest(authority.SubjectName, key, HashAlgorithmName.SHA256);
        foreach (var extension in authority.Extensions)
            request.CertificateExtensions.Add(extension);
        using var shorter = request.CreateSelfSigned(authority.NotBefore, DateTimeOffset.UtcNow.AddHours(1));
        await File.WriteAllTextAsync(_certificates.At("ca.crt"), shorter.ExportCertificatePem());

        await using var store = TlsStore.Open(_certificates.OptionsOf("n1"), _log)!;
        Assert.Equal(shorter.NotAfter, store.Current.FirstToExpire.NotAfter);
    }

    /// <summary>Those of these tests live two days.</summary>
    [Fact]
    public async Task A_certificate_that_ends_soon_is_told_of_once_a_day()
    {
        await using var store = TlsStore.Open(_certificates.OptionsOf("n1"), _log)!;
        await _log.Until("TLS certificate \"CN=n1\" expires at ");
        File.Copy(_certificates.At("n2.key"), _certificates.At("n1.key"), overwrite: true);
        await _log.Until("Failed to reload the TLS files");
        Assert.Single(_log.Lines, line => line.Contains("replace its files", StringComparison.Ordinal));
    }

    [Fact]
    public async Task What_cannot_be_used_is_told_once_and_changes_nothing()
    {
        await using var store = TlsStore.Open(_certificates.OptionsOf("n1"), _log)!;
        var before = store.Current;
        File.Delete(_certificates.At("n1.crt"));
        await _log.Until("Could not find file");
        for (var look = 0; look < 5; look++)
            store.Look();
        Assert.Same(before, store.Current);
        Assert.Single(_log.Lines, line => line.Contains("Could not find file", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("n1.crt", "n2.key", "ca.crt", "the key does not match the first certificate")]
    [InlineData("n1.crt", "n1.key", "n1.key", "contains no certificate")]
    [InlineData("n1.crt", "n1.key", "n2.crt", "is not signed by a trusted CA")]
    [InlineData("nowhere.crt", "n1.key", "ca.crt", "Could not find file")]
    [InlineData("late.crt", "late.key", "ca.crt", "is valid only from")]
    public void Files_that_do_not_go_together_are_refused(string certificate, string key, string authority, string why)
    {
        _certificates.IssueExpired("late");
        var options = new TlsOptions
        {
            CertFile = _certificates.At(certificate),
            KeyFile = _certificates.At(key),
            CaFile = _certificates.At(authority),
            Peers = TlsDemand.Yes,
        };
        Assert.Contains(why, Assert.Throws<CertificateException>(() => TlsStore.Open(options, _log)).Message);
    }

    [Fact]
    public void A_certificate_that_bears_no_name_of_its_node_is_refused() => Assert.Contains(
        "names neither n3 nor 10.0.0.3",
        Assert.Throws<CertificateException>(() => TlsStore.Open(
            _certificates.OptionsOf("n1") with { Names = ["n3", "10.0.0.3"] }, _log)).Message);

    [Theory]
    [InlineData("secret\n")]
    [InlineData("")]
    public async Task A_pfx_file_is_opened_with_the_password_of_its_file(string password)
    {
        var own = System.Security.Cryptography.X509Certificates.X509Certificate2.CreateFromPemFile(
            _certificates.At("n1.crt"), _certificates.At("n1.key"));
        File.WriteAllBytes(_certificates.At("n1.pfx"), own.Export(
            System.Security.Cryptography.X509Certificates.X509ContentType.Pfx, password.TrimEnd()));
        File.WriteAllText(_certificates.At("password"), password);
        var options = _certificates.OptionsOf("n1") with
        {
            CertFile = _certificates.At("n1.pfx"),
            KeyFile = null,
            KeyPasswordFile = _certificates.At("password"),
        };
        await using var store = TlsStore.Open(options, _log)!;
        Assert.Equal(own.Thumbprint, store.Current.Certificate.Thumbprint);
        File.WriteAllText(_certificates.At("password"), "wrong");
        Assert.Contains("is neither PEM nor a PFX file that the password",
            Assert.Throws<CertificateException>(() => TlsStore.Open(options, _log)).Message);
    }
}
