<?php
// An application's own tests. They run on the stand-in, unless HOLDFAST_TEST_URL names a server.
require_once 'Illuminate/autoload.php';

use Illuminate\Support\Facades\Auth;
use Illuminate\Testing\TestResponse;

abstract class ShopTestCase extends Illuminate\Foundation\Testing\TestCase
{
    /** For each browser, its cookies. */
    protected array $jars = [];

    public function createApplication()
    {
        $app = require __DIR__ . '/../app.php';
        $app->make(Illuminate\Contracts\Console\Kernel::class)->bootstrap();
        config(['holdfast.prefix' => uniqid('shop') . ':']);
        User::open(1, 'ann');
        Admin::open(1, 'root');
        return $app;
    }

    /** A request that shares no guard, session or queued cookie with the previous one. */
    protected function visit(string $browser, string $path, array $server = []): TestResponse
    {
        Auth::forgetGuards();
        Auth::shouldUse('web');
        session()->flush();
        app('cookie')->flushQueuedCookies();
        $response = $this->call('GET', $path, cookies: $this->jars[$browser] ?? [], server: $server);
        foreach ($response->headers->getCookies() as $cookie) {
            $this->jars[$browser][$cookie->getName()] = $cookie->getValue();
            if ($cookie->isCleared()) unset($this->jars[$browser][$cookie->getName()]);
        }
        return $response;
    }

    protected function usersOf(string $browser): array
    {
        return [$this->visit($browser, '/')->assertOk()['user'], $this->visit($browser, '/?guard=admin')->assertOk()['user']];
    }

    /** @return list<?string> the user of each browser */
    protected function usersAt(string ...$browsers): array
    {
        return array_map(fn (string $browser) => $this->visit($browser, '/')->assertOk()['user'], $browsers);
    }

    protected function logIn(string ...$browsers): void
    {
        foreach ($browsers as $browser) $this->visit($browser, '/login/ann?password=secret')->assertOk();
    }

    protected function requireServer(): void
    {
        if (!env('HOLDFAST_TEST_URL')) $this->markTestSkipped('It needs a server.');
    }
}
