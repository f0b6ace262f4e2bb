using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Network.Tls;

namespace ShardStore.Node.Tests.Tls;

/// <summary>A CA file that contains an intermediate CA without its root, as Vault issuers provide it.</summary>
public sealed class IntermediateAnchorTests : IDisposable
{
    private readonly TestCertificates _certificates = new();

    public IntermediateAnchorTests()
    {
        _certificates.Issue("issuer", "ca", TestCertificates.OfCa);
        _certificates.Issue("sibling", "ca", TestCertificates.OfCa);
        _certificates.Issue("node", "issuer");
    }

    public void Dispose() => _certificates.Dispose();

    [Fact]
    public async Task A_node_starts_and_both_sides_of_a_handshake_accept_each_other()
    {
        var options = _certificates.OptionsOf("node") with { CaFile = _certificates.At("issuer.crt") };
        await using var store = TlsStore.Open(options, NullLogger.Instance)!;
        foreach (var file in new[] { "crt", "key" })
            File.Copy(_certificates.At($"node.{file}"), _certificates.At($"n1.{file}"), overwrite: true);
        File.Copy(_certificates.At("issuer.crt"), _certificates.At("ca.crt"), overwrite: true);
        await using var front = TlsFront.Start(_certificates);

        await using var stream = await front.ConnectAsync(store.Current.AsClient("127.0.0.1"));
        await stream.WriteAsync("PING\r\n"u8.ToArray());

        using var reader = new StreamReader(stream);
        Assert.Equal("+PONG", await reader.ReadLineAsync());
    }

    [Theory]
    [InlineData("node", true)]
    [InlineData("from the root", false)]
    [InlineData("from a sibling", false)]
    [InlineData("from a namesake", false)]
    [InlineData("from a leaf", false)]
    [InlineData("expired", false)]
    [InlineData("for servers", false)]
    public void Only_valid_certificates_of_that_CA_are_trusted(string kind, bool isTrusted)
    {
        using var chain = new X509Chain { ChainPolicy = CertificateValidator.PolicyOf([Load("issuer")]) };
        chain.ChainPolicy.ApplicationPolicy.Add(new("1.3.6.1.5.5.7.3.2"));
        chain.ChainPolicy.ExtraStore.AddRange(new[] { Load("ca"), Load("sibling"), Load("node") });
        if (kind == "expired")
            (chain.ChainPolicy.VerificationTime, chain.ChainPolicy.VerificationTimeIgnored) = (new(2200, 1, 1), false);
        if (kind == "from a namesake")
            _certificates.Issue("issuer", "ca", TestCertificates.OfCa);
        if (kind == "from a leaf")
            IssueWithLeaf();
        else
            _certificates.Issue("shown", SignerOf(kind), kind == "for servers" ? [TestCertificates.ServerOnly] : []);
        using var shown = Load("shown");

        Assert.Equal(isTrusted, CertificateValidator.Verify(shown, chain) is null);
        Assert.False(CertificateValidator.AcceptsServer(this, shown, chain,
            SslPolicyErrors.RemoteCertificateChainErrors | SslPolicyErrors.RemoteCertificateNameMismatch));
    }

    private static string SignerOf(string kind) =>
        kind switch { "from the root" => "ca", "from a sibling" => "sibling", _ => "issuer" };

    private void IssueWithLeaf()
    {
        using var leaf = X509Certificate2.CreateFromPemFile(_certificates.At("node.crt"), _certificates.At("node.key"));
        using var key = leaf.GetECDsaPrivateKey()!;
        using var issued = new CertificateRequest("CN=shown", key, new("SHA256")).Create(
            leaf.SubjectName, X509SignatureGenerator.CreateForECDsa(key), leaf.NotBefore, leaf.NotAfter, [1]);
        File.WriteAllText(_certificates.At("shown.crt"), issued.ExportCertificatePem());
    }

    private X509Certificate2 Load(string name) =>
        X509CertificateLoader.LoadCertificateFromFile(_certificates.At($"{name}.crt"));
}
