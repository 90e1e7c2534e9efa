// The endpoints that follow the manual's part of Program.cs.
using System.Collections.Concurrent;
using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;

public static class Shop
{
    public static void Run(WebApplication app)
    {
        // A request with ?gate=NAME waits, with its ticket and session loaded, until /open/NAME is requested.
        var gates = new ConcurrentDictionary<string, TaskCompletionSource>();
        app.Use(async (context, next) =>
        {
            if (context.Request.Query["gate"] is [{ } gate]) await gates.GetOrAdd(gate, new TaskCompletionSource()).Task;
            await next(context);
        });

        app.MapGet("/", (HttpContext context) => new
        {
            user = context.User.FindFirstValue(ClaimTypes.NameIdentifier),
            values = new[] { context.Session.GetString("value") },
        });
        app.MapGet("/keep/{value}", (HttpContext context, string value) =>
        {
            context.Session.SetString("value", value);
            return "kept";
        });
        app.MapGet("/clear", (HttpContext context) => context.Session.Clear());
        // An aged ticket is past half of its lifetime, so the next request renews it.
        app.MapGet("/login/{user}", async (HttpContext context, string user, bool aged = false, bool signOut = false) =>
        {
            if (signOut) await context.SignOutAsync();
            var identity = new ClaimsIdentity([new Claim(ClaimTypes.NameIdentifier, user)], "password");
            var issued = DateTimeOffset.UtcNow.AddDays(aged ? -10 : 0);
            await context.SignInAsync(new ClaimsPrincipal(identity), new AuthenticationProperties { IssuedUtc = issued });
        });
        app.MapGet("/logout", async Task (HttpContext context) => await context.SignOutAsync());
        app.MapGet("/logout-others", UserTicketStore.LogOutOtherDevices);

        // The gates have a server of their own, because the application's pages fail in an outage.
        var control = WebApplication.CreateSlimBuilder().Build();
        control.MapGet("/waiting/{gate}", (string gate) => gates.ContainsKey(gate));
        control.MapGet("/open/{gate}", (string gate) => gates[gate].TrySetResult());
        Task.WaitAny(app.RunAsync(), control.RunAsync(app.Configuration["gates"]));
    }
}
