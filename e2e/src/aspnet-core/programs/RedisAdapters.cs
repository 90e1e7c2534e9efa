// Stands in for Microsoft's adapters of StackExchange.Redis. As there, a cache entry is a hash, and the key ring is a list.
using System.Text;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.Caching.Distributed;
using StackExchange.Redis;

public class RedisCacheOptions
{
    public Func<Task<IConnectionMultiplexer>>? ConnectionMultiplexerFactory { get; set; }
    public string? InstanceName { get; set; }
}

public static class RedisAdapters
{
    public static void AddStackExchangeRedisCache(this IServiceCollection services, Action<RedisCacheOptions> configure)
    {
        var options = new RedisCacheOptions();
        configure(options);
        var redis = options.ConnectionMultiplexerFactory!().Result.GetDatabase();
        services.AddSingleton<IDistributedCache>(new Cache(redis, options.InstanceName));
    }

    public static void PersistKeysToStackExchangeRedis(this IDataProtectionBuilder builder, IConnectionMultiplexer redis, string key) =>
        builder.Services.Configure<KeyManagementOptions>(options => options.XmlRepository = new KeyRing(redis.GetDatabase(), key));

    static string TextOf(object? reply) => Encoding.UTF8.GetString((byte[])reply!);

    class Cache(IDatabase redis, string? prefix) : IDistributedCache
    {
        public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token)
        {
            var (end, sliding) = (options.AbsoluteExpiration, options.SlidingExpiration);
            return Task.WhenAll(
                redis.ExecuteAsync("HMSET", prefix + key, "absexp", end?.Ticks ?? -1, "sldexp", sliding?.Ticks ?? -1, "data", value),
                Expire(key, sliding ?? end!.Value - DateTimeOffset.UtcNow));
        }

        public async Task<byte[]?> GetAsync(string key, CancellationToken token)
        {
            var fields = (object?[])(await redis.ExecuteAsync("HMGET", prefix + key, "absexp", "sldexp", "data"))!;
            if (fields[1] is not null && long.Parse(TextOf(fields[1])) is > 0 and var ticks) await Expire(key, new TimeSpan(ticks));
            return (byte[]?)fields[2];
        }

        public Task RefreshAsync(string key, CancellationToken token) => GetAsync(key, token);
        public Task RemoveAsync(string key, CancellationToken token) => redis.ExecuteAsync("UNLINK", prefix + key);
        public byte[]? Get(string key) => GetAsync(key, default).Result;
        public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => SetAsync(key, value, options, default).Wait();
        public void Refresh(string key) => RefreshAsync(key, default).Wait();
        public void Remove(string key) => RemoveAsync(key, default).Wait();

        Task Expire(string key, TimeSpan ttl) => redis.ExecuteAsync("EXPIRE", prefix + key, (long)ttl.TotalSeconds);
    }

    class KeyRing(IDatabase redis, string key) : IXmlRepository
    {
        public IReadOnlyCollection<XElement> GetAllElements() =>
            [.. ((object?[])redis.ExecuteAsync("LRANGE", key, 0, -1).Result!).Select(element => XElement.Parse(TextOf(element)))];

        public void StoreElement(XElement element, string name) => redis.ExecuteAsync("RPUSH", key, element.ToString()).Wait();
    }
}
