<?php
require_once __DIR__ . '/ShopTestCase.php';

use Holdfast\Laravel\Logins;
use Holdfast\Logins\RedisConnection;
use Holdfast\Logins\StandIn;
use Illuminate\Redis\RedisManager;

class ConnectionTest extends ShopTestCase
{
    public function testWrongSettingIsNoNetworkError(): void
    {
        config(['holdfast.test_url' => '', 'holdfast.connection' => 'missing']);
        $this->expectExceptionMessage('the Redis client failed (Redis connection [missing] not configured');
        Logins::endAll(1);
    }

    public function testStandInSparesAnAdministratorWhoseTargetWasLoggedOutDuringHerReturn(): void
    {
        [$device, $impersonation] = ['shop:login:d' . str_repeat('0', 31), 'shop:login:i' . str_repeat('0', 31)];
        $checks = [['SESSION.CHECK', $device, 'root'], ['SESSION.CHECK', $impersonation, 'ann']];
        $standIn = new StandIn(false, null);
        $standIn->send(...$checks);
        $standIn->send(
            ['SESSION.DELUSER', 'ann', 'PREFIX', 'shop:login:'],
            ['SESSION.END', $impersonation, 'REASON', 'impersonation-end'],
            ['SESSION.ABANDON', $device, 'root', $impersonation, 'ann'],
        );
        $this->assertSame([1, 0], $standIn->send(...$checks));
    }

    public function testSharedClientHasThePackagesTimeoutOnlyForItsCommands(): void
    {
        $this->requireServer();
        require_once 'Predis/autoload.php';
        $servers = ['default' => ['url' => env('HOLDFAST_TEST_URL'), 'read_timeout' => 0.1, 'read_write_timeout' => 0.1]];
        foreach (['phpredis', 'predis'] as $library) {
            $client = (new RedisManager(app(), $library, $servers))->resolve()->client();
            $waits = fn (bool $isShared) => rescue(
                fn () => (bool) (new RedisConnection(fn () => $client, isShared: $isShared))->send(['BLPOP', 'empty', '0.5']),
                fn (Throwable $error) => str_contains($error->getMessage(), 'cannot reach') ? false : throw $error,
                report: false,
            );
            $this->assertSame([true, false], [$waits(true), $waits(false)], $library);
        }
    }
}
