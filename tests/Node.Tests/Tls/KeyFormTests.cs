using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ShardStore.Node.Network.Tls;

namespace ShardStore.Node.Tests.Tls;

/// <summary>Certificates and keys are accepted, or rejected with the real reason.</summary>
public sealed class KeyFormTests : IDisposable
{
    private const string Ed25519Certificate = """
        -----BEGIN CERTIFICATE-----
        MIIBMDCB46ADAgECAhRPd8Fz+BWrP2b05Kghs3BeRIlBmzAFBgMrZXAwDTELMAkG
        A1UEAwwCbjEwIBcNMjYxMjI2MDQwNDU4WhgPMjEyNjEyMDIwNDA0NThaMA0xCzAJ
        BgNVBAMMAm4xMCowBQYDK2VwAyEA9oEC+e41chUlenLuCOOHOTRRxEPEzgPit1FI
        joMi/NWjUzBRMB0GA1UdDgQWBBToZEnioq5f60woI6z2ca0D0E3OODAfBgNVHSME
        GDAWgBToZEnioq5f60woI6z2ca0D0E3OODAPBgNVHRMBAf8EBTADAQH/MAUGAytl
        cANBAN3ogbpcHleb8a4/GK4pKAjBxqGU+YSPj9Axx2cslvmapwzyaj6vuFhVwec3
        PBjMxw+FWJ3N2H6fhmBGzCWbKAk=
        -----END CERTIFICATE-----
        """;

    private readonly TestCertificates _certificates = new();

    public void Dispose() => _certificates.Dispose();

    [Theory]
    [InlineData("pkcs8", "", null)]
    [InlineData("pkcs8", "not needed", null)]
    [InlineData("sec1", "", null)]
    [InlineData("encrypted", "secret\n", null)]
    [InlineData("encrypted", "", "the key is encrypted; set --tls-key-password-file")]
    [InlineData("encrypted", "wrong", "does not decrypt the key")]
    [InlineData("traditional", "secret", "convert it to PKCS#8 with 'openssl pkcs8 -topk8")]
    [InlineData("public", "", "no private key in PEM format was found")]
    [InlineData("truncated", "", "the key is corrupt")]
    [InlineData("other", "", "the key does not match the first certificate")]
    public void A_key_is_read_or_the_reason_is_true(string form, string password, string? reason)
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(File.ReadAllText(_certificates.At("n1.key")));
        File.WriteAllText(_certificates.At("n1.key"), form switch
        {
            "pkcs8" => key.ExportPkcs8PrivateKeyPem(),
            "sec1" => key.ExportECPrivateKeyPem(),
            "encrypted" => key.ExportEncryptedPkcs8PrivateKeyPem(
                "secret", new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1000)),
            "traditional" => key.ExportECPrivateKeyPem().Insert(
                "-----BEGIN EC PRIVATE KEY-----\n".Length, "Proc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\n"),
            "public" => key.ExportSubjectPublicKeyInfoPem(),
            "truncated" => PemEncoding.WriteString("PRIVATE KEY", key.ExportPkcs8PrivateKey().AsSpan(0, 40)),
            _ => File.ReadAllText(_certificates.At("n2.key")),
        });
        File.WriteAllText(_certificates.At("password"), password);
        AssertProblem(reason, _certificates.OptionsOf("n1") with { KeyPasswordFile = _certificates.At("password") });
    }

    [Fact]
    public void An_ed25519_certificate_is_named_as_unsupported()
    {
        File.WriteAllText(_certificates.At("n1.crt"), Ed25519Certificate);
        AssertProblem(
            "Ed25519 keys are not supported; use a certificate with an RSA or ECDSA key",
            _certificates.OptionsOf("n1"));
    }

    [Theory]
    [InlineData(CertificateUsage.ServerAuthentication, "peers", "lacks the extended key usage clientAuth")]
    [InlineData(CertificateUsage.ServerAuthentication, "tool", "lacks the extended key usage clientAuth")]
    [InlineData(CertificateUsage.ServerAuthentication, "clients", null)]
    [InlineData(CertificateUsage.ServerAuthentication, "admin", null)]
    [InlineData(CertificateUsage.ClientAuthentication, "peers", "lacks the extended key usage serverAuth")]
    [InlineData(CertificateUsage.ClientAuthentication, "clients", "lacks the extended key usage serverAuth")]
    [InlineData(CertificateUsage.ClientAuthentication, "admin", "lacks the extended key usage serverAuth")]
    [InlineData(CertificateUsage.ClientAuthentication, "tool", null)]
    public void The_extended_key_usage_must_cover_each_use(string usage, string use, string? reason)
    {
        _certificates.Issue("n1", "ca", new X509EnhancedKeyUsageExtension([new Oid(usage)], critical: false));
        AssertProblem(reason, _certificates.OptionsOf("n1") with
        {
            Peers = use == "peers" ? TlsDemand.Yes : TlsDemand.No,
            Listen = use == "clients" ? new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, 1) : null,
            Admin = use == "admin",
        });
    }

    [Fact]
    public void An_intermediate_ca_restricts_the_usage_too()
    {
        _certificates.Issue("mid", "ca", TestCertificates.OfCa, TestCertificates.ServerOnly);
        _certificates.Issue("n1", "mid");
        AssertProblem("\"CN=mid\" lacks the extended key usage clientAuth", _certificates.OptionsOf("n1"));
    }

    [Fact]
    public void The_key_must_be_allowed_to_sign()
    {
        _certificates.Issue("n1", "ca", new X509KeyUsageExtension(X509KeyUsageFlags.CrlSign, critical: true));
        AssertProblem("lacks the key usage digitalSignature", _certificates.OptionsOf("n1"));
    }

    private static void AssertProblem(string? reason, TlsOptions options)
    {
        TlsIdentity Read() => CertificateReader.Read(CertificateFiles.Read(options), options);
        if (reason is null)
            Assert.True(Read().Certificate.HasPrivateKey);
        else
            Assert.Contains(reason, Assert.Throws<CertificateException>(Read).Message);
    }
}
