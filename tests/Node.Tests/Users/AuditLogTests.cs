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
    public void A_flood_of_failures_is_counted_and_hides_no_other_error()
    {
        var log = new AuditLog(_logger);
        log.Tick(nowMicros: 0);
        for (var i = 0; i < AuditLog.LinesPerMinuteMax + 7; i++)
            log.Record(s_flush, AuditOutcome.Failed, "ERR");
        log.Record(s_flush, AuditOutcome.Failed, "TIMEOUT");
        log.Tick(nowMicros: 60_000_000);

        Assert.Equal(AuditLog.LinesPerMinuteMax + 2, _logger.Lines.Count);
        Assert.Equal("action=\"FLUSHALL\" outcome=failed error=\"ERR\" omitted=7", _logger.Lines.Last());
    }

    [Fact]
    public void Every_success_has_a_line_and_only_the_first_ones_of_a_minute_have_events()
    {
        var log = new AuditLog(_logger);
        log.Tick(nowMicros: 0);
        for (var i = 0; i < 1_000; i++)
            log.Record(s_flush with { Action = "CONFIG SET" }, AuditOutcome.Ok);
        log.Record(s_flush, AuditOutcome.Ok);
        log.Tick(nowMicros: 60_000_000);

        Assert.Equal(1_001, _logger.Lines.Count);
        for (var i = 0; i < AuditLog.EventsPerMinuteMax; i++)
            Assert.Equal("CONFIG SET", log.TakeEvent()?.Action);
        Assert.Equal("FLUSHALL", log.TakeEvent()?.Action);
        log.Record(s_flush with { Action = "CONFIG SET" }, AuditOutcome.Ok);
        Assert.NotNull(log.TakeEvent());
    }
}
