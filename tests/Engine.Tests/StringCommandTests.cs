namespace ShardStore.Engine.Tests;

public sealed class StringCommandTests
{
    [Fact]
    public void Set_and_get_follow_redis()
    {
        Script.Run(
            """
            get a -> nil
            set a 1 -> +OK
            get a -> "1"
            SET a 2 nx -> nil
            set b 1 xx -> nil
            set b 5 NX -> +OK
            set b 6 xx get -> "5"
            set b 7 nx get -> "6"
            get b -> "6"
            set c 1 nx get -> nil
            get c -> "1"
            set a 1 nx xx -> -ERR syntax error
            set a 1 ex 10 px 10 -> -ERR syntax error
            set a 1 keepttl ex 10 -> -ERR syntax error
            set a 1 ex 0 -> -ERR invalid expire time in 'set' command
            set a 1 ex x -> -ERR value is not an integer or out of range
            set a 1 ex 9223372036854775807 -> -ERR invalid expire time in 'set' command
            set a 1 ex -> -ERR syntax error
            set a 1 ex 100 -> +OK
            ttl a -> :100
            set a 2 keepttl -> +OK
            ttl a -> :100
            set a 3 -> +OK
            ttl a -> :-1
            setnx a 9 -> :0
            setnx n 9 -> :1
            setex e 100 v -> +OK
            ttl e -> :100
            setex e 0 v -> -ERR invalid expire time in 'setex' command
            psetex e -1 v -> -ERR invalid expire time in 'psetex' command
            getset e w -> "v"
            ttl e -> :-1
            getdel e -> "w"
            getdel e -> nil
            getex a ex 50 -> "3"
            ttl a -> :50
            getex a persist -> "3"
            ttl a -> :-1
            getex a pxat 1 -> "3"
            get a -> nil
            getex a foo -> -ERR syntax error
            """);
    }

    [Fact]
    public void Several_keys_at_once()
    {
        Script.Run(
            """
            mset x 1 y 2 -> +OK
            mget x y z -> ["1", "2", nil]
            mset x 1 y -> -ERR wrong number of arguments for 'mset' command
            msetnx x 5 q 1 -> :0
            msetnx q 1 r 2 -> :1
            mget q r -> ["1", "2"]
            del x y nothing -> :2
            exists x q q -> :2
            unlink q -> :1
            """);
    }

    [Fact]
    public void Floats_have_the_digits_of_redis()
    {
        Script.Run(
            """
            incrbyfloat novar 1 -> "1"
            incrbyfloat novar 1.5 -> "2.5"
            set novar 3 -> +OK
            incrbyfloat novar 1.1 -> "4.1"
            set novar 17179869184 -> +OK
            incrbyfloat novar 1.5 -> "17179869185.5"
            set foo 1 -> +OK
            incrbyfloat foo 1e-17 -> "1.00000000000000001"
            incrbyfloat foo inf -> -ERR increment would produce NaN or Infinity
            incrbyfloat foo nan -> -ERR value is not a valid float
            incrbyfloat foo 0x -> -ERR value is not a valid float
            incrbyfloat bar 0x10 -> "16"
            incrbyfloat bar -0x.8p1 -> "15"
            set foo 5.0e3 -> +OK
            incrbyfloat foo 2.0e2 -> "5200"
            set foo 0.1 -> +OK
            incrbyfloat foo 0.2 -> "0.3"
            incrbyfloat foo -0.3 -> "0"
            incrbyfloat foo 3.0e-5 -> "0.00003"
            set foo " 1" -> +OK
            incrbyfloat foo 1 -> -ERR value is not a valid float
            """);
    }
}
