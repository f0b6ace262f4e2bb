namespace ShardStore.Engine.Tests;

public sealed class ExpiryCommandTests
{
    [Fact]
    public void Times_are_told_and_conditions_kept()
    {
        Script.Run(
            """
            set k v -> +OK
            ttl k -> :-1
            ttl none -> :-2
            expire k 100 xx -> :0
            expire k 100 gt -> :0
            expire k 100 nx -> :1
            expire k 200 nx -> :0
            expire k 50 gt -> :0
            expire k 200 lt -> :0
            expire k 300 gt -> :1
            ttl k -> :300
            expireat k 4102444800 -> :1
            expiretime k -> :4102444800
            pexpiretime k -> :4102444800000
            persist k -> :1
            persist k -> :0
            expire k 9223370399119966 -> -ERR invalid expire time in 'expire' command
            expire k "" -> -ERR value is not an integer or out of range
            expire k 10 ab -> -ERR Unsupported option ab
            expire k -1 -> :1
            exists k -> :0
            """);
    }
}
