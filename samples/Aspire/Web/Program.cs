using ShardStore.Client;
using StackExchange.Redis;

var builder = WebApplication.CreateBuilder(args);

// An application needs only one of these two clients. Both read the connection string "store".
builder.AddRedisClient("store");
builder.Services.AddShardStore(builder.Configuration.GetConnectionString("store")!);

var app = builder.Build();
app.MapGet("/", () => "Open /redis or /shardstore to count a visit with that client.");
app.MapGet("/redis", (IConnectionMultiplexer redis) => redis.GetDatabase().StringIncrementAsync("visits"));
app.MapGet("/shardstore", async (ShardStoreClient store) => (await store.IncrementAsync("visits", 1)).EnsureDone());
app.Run();
