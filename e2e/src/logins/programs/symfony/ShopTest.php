<?php
// An application's own tests, with a kernel in debug mode. They run on the stand-in, unless holdfast.test_url names a server.
require_once 'Symfony/Component/BrowserKit/autoload.php';
require_once __DIR__ . '/kernel.php';

use Symfony\Bundle\FrameworkBundle\KernelBrowser;
use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\HttpFoundation\RequestStack;

class ShopTest extends Symfony\Bundle\FrameworkBundle\Test\WebTestCase
{
    private function browser(): KernelBrowser
    {
        self::ensureKernelShutdown();
        return self::createClient();
    }

    private function visit(KernelBrowser $browser, string $path): mixed
    {
        $browser->request('GET', $path);
        $this->assertSame(200, $browser->getResponse()->getStatusCode(), $browser->getResponse()->getContent());
        return json_decode($browser->getResponse()->getContent(), true);
    }

    public function testLoginUser(): void
    {
        if (getenv('HOLDFAST_TEST_URL')) $this->markTestSkipped('It needs the stand-in.');
        $browser = $this->browser()->loginUser(new User('ann', 'secret'));
        $this->visit($browser, '/devices');
        $browser->submitForm('Log out all other devices');
        $this->assertResponseRedirects('/devices');
        $this->assertSame('ann', $this->visit($browser, '/')['user']);
    }

    public function testLoginAndLogout(): void
    {
        $browser = $this->browser();
        $this->visit($browser, '/login/bob?_username=bob&_password=secret&_remember_me=1');
        $this->assertSame('bob', $this->visit($browser, '/')['user']);
        $this->visit($browser, '/logout');
        $this->assertNull($this->visit($browser, '/')['user']);
    }

    public function testPageWithoutUserStaysCacheable(): void
    {
        $browser = $this->browser();
        $this->visit($browser, '/login/cy?_username=cy&_password=secret');
        $this->visit($browser, '/plain');
        $this->assertFalse($browser->getResponse()->headers->hasCacheControlDirective('must-revalidate'));
        $this->visit($browser, '/');
        $this->assertTrue($browser->getResponse()->headers->hasCacheControlDirective('must-revalidate'));
    }

    public function testSessionIsReadAfterARequestWithoutFirewall(): void
    {
        $browser = $this->browser();
        $this->visit($browser, '/login/hal?_username=hal&_password=secret');
        $this->visit($browser, '/outside/plain');
        $this->assertTrue($browser->getRequest()->getSession()->has('_security_main'));
    }

    public function testOutageOfAccountsEndsNoLogin(): void
    {
        $browser = $this->browser();
        $this->visit($browser, '/login/eve?_username=eve&_password=secret&_remember_me=1');
        Accounts::$isDown = true;
        $browser->request('GET', '/');
        Accounts::$isDown = false;
        $this->assertResponseStatusCodeSame(500);
        $this->assertTrue($browser->getRequest()->getSession()->has('_security_main'));
        $this->assertSame('eve', $this->visit($browser, '/')['user']);
    }

    public function testFailedReadKeepsTheTokenOfItsSession(): void
    {
        $run = '_security_firewall_run';
        $requests = new RequestStack();
        $requests->push($request = new Request([], [], [$run => true], [session_name() => 'current']));
        // The stand-in refuses every command on sessions.
        $connections = new Holdfast\Symfony\Connections(['url' => 'memory://'], 'test', new Psr\Log\NullLogger());
        $handler = new Holdfast\Symfony\SessionHandler($connections, $requests, 'sf_s', null);
        foreach (['new' => true, 'current' => false] as $id => $savesToken) {
            try {
                $handler->read($id);
                $this->fail('The read succeeded.');
            } catch (Holdfast\Logins\LoginsException) {
                $this->assertSame($savesToken, $request->attributes->has($run), $id);
            }
        }
    }

    public function testSessionWithRenamedUserClass(): void
    {
        $browser = $this->browser();
        $this->visit($browser, '/login/fay?_username=fay&_password=secret');
        $session = $browser->getRequest()->getSession();
        $session->set('_security_main', str_replace('"User"', '"Gone"', $session->get('_security_main')));
        $session->save();
        $this->assertNull($this->visit($browser, '/')['user']);
    }

    public function testOnlyALoginByTheHeaderIsStateless(): void
    {
        // A web server's own password protection makes a browser send this header with every request.
        $site = 'Basic ' . base64_encode('site:secret');
        $cases = [
            'a link' => ['/?link=gil', $site, [], 'gil'],
            'a link beside a token' => ['/?link=gil', 'Other token', [], 'gil'],
            'a login that supports() does not tell apart' => ['/', $site, ['HTTP_ALWAYS' => '1', 'HTTP_LINK_FOR' => 'gil'], 'gil'],
            'a token' => ['/', 'Own gil', [], null],
            'a token that supports() ignores' => ['/', 'Own gil', ['HTTP_ALWAYS' => '1'], null],
            'HTTP Basic that supports() ignores' => ['/', 'Basic ' . base64_encode('gil:secret'), ['HTTP_ALWAYS' => '1'], null],
            'a token without which supports() throws' => ['/', 'Own gil', ['HTTP_STRICT' => '1'], null],
        ];
        $found = [];
        foreach ($cases as $name => [$path, $header, $server]) {
            $browser = $this->browser();
            $browser->request('GET', $path, server: ['HTTP_AUTHORIZATION' => $header, ...$server]);
            $found[$name] = [json_decode($browser->getResponse()->getContent())->user ?? null, $this->visit($browser, '/')['user']];
        }
        $this->assertSame(array_map(fn (array $case) => ['gil', $case[3]], $cases), $found);
    }

    public function testRepeatedTokenLeavesItsLoginPending(): void
    {
        if (getenv('HOLDFAST_TEST_URL')) $this->markTestSkipped('It needs the stand-in.');
        $browser = $this->browser();
        $browser->disableReboot();
        $states = fn () => array_column(self::getContainer()->get('logins')->devicesOf('ida'), 'isPending');
        foreach (['/?link=ida', '/?link=ida', '/outside', '/admin/page', '/?link=ida'] as $path) $this->visit($browser, $path);
        $this->assertSame([true], $states());
        foreach ([1, 2] as $_) $this->assertSame('ida', $this->visit($browser, '/')['user']);
        $this->assertSame([false], $states());
    }

    public function testEndAllCoversTheFirewallsOfOneProvider(): void
    {
        if (getenv('HOLDFAST_TEST_URL')) $this->markTestSkipped('It needs the stand-in.');
        $browser = $this->browser();
        $browser->disableReboot();
        $this->visit($browser, '/login/jo?_username=jo&_password=secret');
        $this->visit($browser, '/become/jo?firewall=forum');
        $this->visit($browser, '/admin/login?_username=jo&_password=secret');
        $logins = self::getContainer()->get('logins');
        $counts = fn () => array_map(fn ($name) => count($logins->firewall($name)->devicesOf('jo')), ['main', 'forum', 'admin']);
        $this->assertSame([2, 2, 1], $counts());
        $browser->getCookieJar()->clear();
        $this->visit($browser, '/end-all/jo');
        $this->assertSame([0, 0, 1], $counts());
    }

    public function testTransitionWithoutAccounts(): void
    {
        $application = new Symfony\Bundle\FrameworkBundle\Console\Application(self::bootKernel());
        $this->expectExceptionMessage('has not run');
        (new Symfony\Component\Console\Tester\CommandTester($application->find('holdfast:transition')))->execute(['file' => '/dev/null']);
    }

    public function testTwoFirewallsWithTheSameUser(): void
    {
        if (!getenv('HOLDFAST_TEST_URL')) $this->markTestSkipped('The stand-in forgets its records when the kernel reboots.');
        [$desk, $laptop] = $browsers = [$this->browser(), $this->browser()];
        foreach ($browsers as $browser) {
            foreach (['/login/dee', '/admin/login'] as $path) $this->visit($browser, "$path?_username=dee&_password=secret");
        }
        [$own, $foreign] = array_map(fn ($path) => array_column($this->visit($desk, $path), 'id'), ['/list', '/admin/list']);
        $this->assertSame([2, 2, []], [count($own), count($foreign), array_intersect($own, $foreign)]);
        foreach ($foreign as $id) $this->visit($desk, "/end/$id");
        $this->visit($desk, '/others');
        $usersOf = fn ($browser) => [$this->visit($browser, '/')['user'], $this->visit($browser, '/admin/page')['user']];
        $this->assertSame([['dee', 'dee'], [null, 'dee']], [$usersOf($desk), $usersOf($laptop)]);
    }
}
