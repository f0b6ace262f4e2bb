using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Tests.Server;

namespace ShardStore.Node.Tests.Users;

public sealed class AuditLogTests
{
    private static readonly AuditEntry s_flush = new("alice", "10.0.0.7:5", "FLUSHALL", "", IsChange: true);
    private readonly RecordingLogger _logger = new();

    [Fact]
    public void A_name_cannot_forge_a_field_or_a_line()
    {
        new AuditLog(_logger).Record(s_flush with { User = "a\" outcome=ok\r\n\e\\" }, AuditOutcome.Denied, "NOPERM");
        Assert.Equal(
            """user="a\x22 outcome\x3dok\x0d\x0a\x1b\x5c" address=10.0.0.7:5 action="FLUSHALL" """
                + "target=\"\" outcome=denied error=\"NOPERM\"",
            Assert.Single(_logger.Lines));
    }

    [Fact]
    public void A_flood_is_counted_and_hides_no_other_action()
    {
        var log = new AuditLog(_logger);
        log.Tick(nowMicros: 0);
        for (var i = 0; i < AuditLog.LinesPerMinuteMax + 7; i++)
            log.Record(s_flush with { Action = "CONFIG SET" }, AuditOutcome.Ok);
        log.Record(s_flush, AuditOutcome.Ok);

        Assert.Equal(AuditLog.LinesPerMinuteMax + 1, _logger.Lines.Count);
        for (var i = 0; i < AuditLog.EventsPerMinuteMax; i++)
            Assert.Equal("CONFIG SET", log.TakeEvent()?.Action);
        Assert.Equal("FLUSHALL", log.TakeEvent()?.Action);

        log.Tick(nowMicros: 60_000_000);
        Assert.Equal("action=\"CONFIG SET\" outcome=ok omitted=7", _logger.Lines.Last());
        log.Record(s_flush with { Action = "CONFIG SET" }, AuditOutcome.Ok);
        Assert.NotNull(log.TakeEvent());
    }
}
