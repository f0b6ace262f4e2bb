using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using ShardStore.Client;
using ShardStore.Extensions;
using ShardStore.Extensions.Caching;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Brings ShardStore to an application: one shared <see cref="ShardStoreClient"/>, which connects at its first
/// call and is closed with the application.</summary>
public static class ShardStoreServices
{
    /// <summary>Adds the client of a cluster.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="endpoints">Nodes to ask for the cluster's map, as in <c>10.0.0.5:7001,10.0.0.6:7001</c>.
    /// Settings may follow them as in a Redis connection string, such as <c>db:6379,password=secret</c>.</param>
    public static IServiceCollection AddShardStore(this IServiceCollection services, string endpoints)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        return services.AddShardStore(options => ConnectionString.Read(endpoints, options));
    }

    /// <summary>Adds the client of a cluster, set up by a section of the configuration.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="section">Its names are those of <see cref="ShardStoreOptions"/>; times may be written as
    /// 5s.</param>
    public static IServiceCollection AddShardStore(this IServiceCollection services, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return services.AddShardStore(options => SectionReader.Read(section, options));
    }

    /// <summary>Adds the client of a cluster.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Sets the options. They are checked when the application starts.</param>
    public static IServiceCollection AddShardStore(
        this IServiceCollection services, Action<ShardStoreOptions> configure)
    {
        AddOptions(services, Options.Options.DefaultName, configure);
        services.TryAddSingleton(provider => Connect(provider, Options.Options.DefaultName));
        return services;
    }

    /// <summary>Adds the client of one more cluster, for <c>[FromKeyedServices(key)]</c>.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="key">What the application calls the cluster.</param>
    /// <param name="section">See <see cref="AddShardStore(IServiceCollection, IConfiguration)"/>.</param>
    public static IServiceCollection AddKeyedShardStore(
        this IServiceCollection services, string key, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return services.AddKeyedShardStore(key, options => SectionReader.Read(section, options));
    }

    /// <summary>Adds the client of one more cluster, for <c>[FromKeyedServices(key)]</c>.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="key">What the application calls the cluster.</param>
    /// <param name="configure">Sets the options. They are checked when the application starts.</param>
    public static IServiceCollection AddKeyedShardStore(
        this IServiceCollection services, string key, Action<ShardStoreOptions> configure)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        AddOptions(services, key, configure);
        services.TryAddKeyedSingleton(key, (provider, _) => Connect(provider, key));
        return services;
    }

    /// <summary>Makes the cluster the application's distributed cache, for sessions, HybridCache and whatever else asks
    /// for <see cref="IDistributedCache"/>. Needs <see cref="AddShardStore(IServiceCollection, string)"/>
    /// too.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Sets the options; null for the defaults.</param>
    public static IServiceCollection AddShardStoreCache(
        this IServiceCollection services, Action<ShardStoreCacheOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddOptions<ShardStoreCacheOptions>().Configure(options => configure?.Invoke(options));
        return services.AddSingleton<IDistributedCache>(provider =>
        {
            var options = provider.GetRequiredService<IOptions<ShardStoreCacheOptions>>().Value;
            var client = provider.ClientOf(options.ClientKey);
            return new ShardStoreCache(client, options, LoggerOf<ShardStoreCache>(provider));
        });
    }

    /// <summary>The client of a keyed cluster, or of the one without a key.</summary>
    internal static ShardStoreClient ClientOf(this IServiceProvider provider, string? key) => key is null
        ? provider.GetRequiredService<ShardStoreClient>()
        : provider.GetRequiredKeyedService<ShardStoreClient>(key);

    private static void AddOptions(IServiceCollection services, string name, Action<ShardStoreOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        services.AddOptions<ShardStoreOptions>(name).Configure(configure).ValidateOnStart();
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IValidateOptions<ShardStoreOptions>, OptionsValidation>());
    }

    private static ShardStoreClient Connect(IServiceProvider provider, string name)
    {
        var options = provider.GetRequiredService<IOptionsMonitor<ShardStoreOptions>>().Get(name);
        var log = new ConnectionLog(LoggerOf<ShardStoreClient>(provider));
        return ShardStoreClient.Create(options.ToClientOptions() with { OnConnection = log.Write });
    }

    private static ILogger LoggerOf<T>(IServiceProvider provider) =>
        provider.GetService<ILoggerFactory>()?.CreateLogger<T>() ?? (ILogger)NullLogger.Instance;
}
