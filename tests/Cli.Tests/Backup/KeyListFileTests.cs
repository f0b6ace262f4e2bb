using System.Text;
using ShardStore.Cli.Backup;

namespace ShardStore.Cli.Tests.Backup;

public sealed class KeyListFileTests
{
    [Theory]
    [InlineData("utf-8", "zoë\na b\n#c")]
    [InlineData("utf-8", "\uFEFFzoë\r\n\r\n \t\r\na b\r\n\uFEFF#c\r\n")]
    [InlineData("utf-8", "zoë\ra b\r#c\r")]
    [InlineData("utf-16", "\uFEFFzoë\r\na b\r\n#c\r\n")]
    [InlineData("utf-16BE", "\uFEFFzoë\na b\n#c")]
    [InlineData("utf-32", "\uFEFFzoë\na b\n#c")]
    public void Names_are_exact_however_the_file_was_saved(string encoding, string text) => Assert.Equal(
        ["zoë", "a b", "#c"],
        KeyListFile.Parse(Encoding.GetEncoding(encoding).GetBytes(text)).Select(Encoding.UTF8.GetString));

    [Theory]
    [InlineData("a\r\nb \r\n")]
    [InlineData("a\n\tb")]
    public void White_space_around_a_name_is_rejected(string text) => Assert.StartsWith(
        "line 2 ", Assert.Throws<FormatException>(() => KeyListFile.Parse(Encoding.UTF8.GetBytes(text))).Message);

    [Fact]
    public void A_name_need_not_be_text() => Assert.Equal([1, 0xff], Assert.Single(KeyListFile.Parse([1, 0xff, 10])));
}
