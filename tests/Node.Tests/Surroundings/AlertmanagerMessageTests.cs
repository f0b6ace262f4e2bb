using System.Text.Json.Nodes;
using ShardStore.Node.Interfaces.Integrations;

namespace ShardStore.Node.Tests.Surroundings;

public sealed class AlertmanagerMessageTests
{
    private static readonly Uri s_dashboard = new("http://127.0.0.1:8001/");

    /// <summary>Field by field what Alertmanager documents of its webhook, version 4.</summary>
    [Fact]
    public void A_message_is_as_Alertmanager_writes_it()
    {
        var down = new Notice(new NoticeKey("nodeDown", "n4", null), "error", 1_790_000_000_123, "n4 is away");
        var failed = new Notice(new NoticeKey("moveFailed", null, 3, 17), "error", 0, "m17 failed")
        {
            Done = "Undone.",
        };
        var message = AlertmanagerMessage.Of(
            "cafe", s_dashboard, [new DueNotice(down, null), new DueNotice(failed, 60_000)], leftOut: 2);
        var json = JsonNode.Parse(message.ToJson())!;
        var fingerprints = json["alerts"]!.AsArray().Select(alert => (string)alert!["fingerprint"]!).ToArray();
        Assert.Equal(2, fingerprints.Distinct().Count());
        Assert.All(fingerprints, fingerprint => Assert.Matches("^[0-9a-f]{16}$", fingerprint));
        var expected = JsonNode.Parse($$"""
            {
              "version": "4",
              "groupKey": "{}:{cluster=\"cafe\"}",
              "truncatedAlerts": 2,
              "status": "firing",
              "receiver": "shardstore",
              "groupLabels": { "cluster": "cafe" },
              "commonLabels": { "cluster": "cafe", "severity": "error" },
              "commonAnnotations": {},
              "externalURL": "http://127.0.0.1:8001/",
              "alerts": [
                {
                  "status": "firing",
                  "labels": { "alertname": "nodeDown", "cluster": "cafe", "node": "n4", "severity": "error" },
                  "annotations": { "summary": "n4 is away" },
                  "startsAt": "2026-09-21T14:13:20.123Z",
                  "endsAt": "0001-01-01T00:00:00Z",
                  "generatorURL": "http://127.0.0.1:8001/",
                  "fingerprint": "{{fingerprints[0]}}"
                },
                {
                  "status": "resolved",
                  "labels": {
                    "alertname": "moveFailed", "cluster": "cafe", "severity": "error", "shard": "3", "move": "m17"
                  },
                  "annotations": { "summary": "m17 failed", "description": "Undone." },
                  "startsAt": "1970-01-01T00:00:00.000Z",
                  "endsAt": "1970-01-01T00:01:00.000Z",
                  "generatorURL": "http://127.0.0.1:8001/",
                  "fingerprint": "{{fingerprints[1]}}"
                }
              ]
            }
            """);
        Assert.True(JsonNode.DeepEquals(expected, json), json.ToJsonString());
    }
}
