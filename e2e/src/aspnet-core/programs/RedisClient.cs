// Stands in for the part of StackExchange.Redis that the manual's page uses. All requests share one connection.
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace StackExchange.Redis;

public interface IConnectionMultiplexer
{
    IDatabase GetDatabase();
}

public interface IDatabase
{
    Task<object?> ExecuteAsync(string command, params object[] args);
}

public class ConnectionMultiplexer(IPEndPoint address, string password) : IConnectionMultiplexer, IDatabase
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    readonly Queue<TaskCompletionSource<object?>> waiting = new();
    NetworkStream? stream;

    public static Task<ConnectionMultiplexer> ConnectAsync(string configuration)
    {
        var parts = configuration.Split(',');
        var password = parts.Single(part => part.StartsWith("password="))["password=".Length..];
        return Task.FromResult(new ConnectionMultiplexer(IPEndPoint.Parse(parts[0]), password));
    }

    public IDatabase GetDatabase() => this;

    public Task<object?> ExecuteAsync(string command, params object[] args)
    {
        lock (waiting) return Send(stream ??= Connect(), [command, .. args]).WaitAsync(Timeout);
    }

    NetworkStream Connect()
    {
        var client = new TcpClient { NoDelay = true };
        client.Connect(address);
        var connection = client.GetStream();
        Send(connection, ["AUTH", password]);
        new Thread(() => Receive(new BinaryReader(new BufferedStream(connection)))) { IsBackground = true }.Start();
        return connection;
    }

    Task<object?> Send(Stream connection, object[] words)
    {
        var request = new List<byte>(Encoding.UTF8.GetBytes($"*{words.Length}\r\n"));
        foreach (var bytes in words.Select(word => word as byte[] ?? Encoding.UTF8.GetBytes($"{word}")))
            request.AddRange([.. Encoding.UTF8.GetBytes($"${bytes.Length}\r\n"), .. bytes, .. "\r\n"u8]);
        var reply = new TaskCompletionSource<object?>(TaskCreationOptions.RunContinuationsAsynchronously);
        waiting.Enqueue(reply);
        connection.Write(request.ToArray());
        return reply.Task;
    }

    void Receive(BinaryReader reader)
    {
        try
        {
            while (true)
            {
                var reply = Read(reader);
                lock (waiting)
                {
                    if (reply is Exception error) waiting.Dequeue().SetException(error);
                    else waiting.Dequeue().SetResult(reply);
                }
            }
        }
        catch (IOException error)
        {
            lock (waiting)
            {
                stream = null;
                while (waiting.TryDequeue(out var reply)) reply.SetException(error);
            }
        }
    }

    static object? Read(BinaryReader reader)
    {
        var type = (char)reader.ReadByte();
        var text = new StringBuilder();
        for (char next; (next = (char)reader.ReadByte()) != '\n';) text.Append(next);
        var line = text.ToString().TrimEnd();
        return type switch
        {
            '-' => new InvalidOperationException(line),
            '$' or '*' when line == "-1" => null,
            '$' => reader.ReadBytes(int.Parse(line) + 2)[..^2],
            '*' => Enumerable.Range(0, int.Parse(line)).Select(_ => Read(reader)).ToArray(),
            _ => line,
        };
    }
}
