<?php
// A Symfony application in the working directory, which has the manual's files. It has the routes of ../../README.md, and the bundle if
// Composer has installed it in `vendor`.
foreach (['FrameworkBundle', 'SecurityBundle', 'TwigBundle'] as $bundle) require_once "Symfony/Bundle/$bundle/autoload.php";
foreach (['Console', 'Security/Csrf', 'Yaml'] as $component) require_once "Symfony/Component/$component/autoload.php";
if (getenv('REDIS_CLIENT') === 'predis') require_once 'Predis/autoload.php';
foreach (['vendor/autoload', 'devices', 'tenants'] as $name) if (file_exists("$name.php")) require_once getcwd() . "/$name.php";
if (!class_exists(Composer\InstalledVersions::class)) require 'Composer/InstalledVersions.php';
require_once __DIR__ . '/security.php';
require_once __DIR__ . '/add-ons.php';

use Holdfast\Symfony\{HoldfastSymfonyBundle, Logins};
use Symfony\Bundle\SecurityBundle\Security;
use Symfony\Component\DependencyInjection\Loader\Configurator\ContainerConfigurator;
use Symfony\Component\EventDispatcher\EventDispatcherInterface;
use Symfony\Component\HttpFoundation\{JsonResponse, Request, Response, StreamedResponse};
use Symfony\Component\HttpKernel\Exception\HttpException;
use Symfony\Component\Routing\Loader\Configurator\RoutingConfigurator;
use Symfony\Component\Security\Core\Authentication\Token\Storage\TokenStorageInterface;
use Symfony\Component\Security\Core\Authentication\Token\UsernamePasswordToken;
use Symfony\Component\Security\Http\Authenticator\Passport\Badge\RememberMeBadge;

class Kernel extends Symfony\Component\HttpKernel\Kernel
{
    use Symfony\Bundle\FrameworkBundle\Kernel\MicroKernelTrait;

    public function getProjectDir(): string
    {
        return getcwd();
    }

    public function registerBundles(): iterable
    {
        yield new Symfony\Bundle\FrameworkBundle\FrameworkBundle();
        yield new Symfony\Bundle\SecurityBundle\SecurityBundle();
        yield new Symfony\Bundle\TwigBundle\TwigBundle();
        if (is_dir('vendor')) yield new HoldfastSymfonyBundle();
        if (getenv('TENANT_BUNDLE')) yield new ShopMultiTenancyBundle();
    }

    protected function configureContainer(ContainerConfigurator $container): void
    {
        $container->import(getcwd() . '/*.yaml');
        $isTest = $this->environment === 'test';
        $container->extension('framework', [
            'secret' => 'keyboard cat',
            'test' => $isTest,
            'csrf_protection' => true,
            'trusted_proxies' => '127.0.0.1',
            'trusted_headers' => ['x-forwarded-for'],
            'session' => [
                'storage_factory_id' => 'session.storage.factory.' . ($isTest ? 'mock_file' : 'native'),
                'gc_maxlifetime' => (int) (getenv('LIFETIME_S') ?: 7200),
            ],
        ]);
        $container->extension('twig', ['default_path' => getcwd()]);
        $form = ['check_path' => 'login', 'post_only' => false, 'success_handler' => Responses::class, 'failure_handler' => Responses::class];
        $container->extension('security', [
            'password_hashers' => [User::class => 'plaintext'],
            'providers' => [
                'accounts' => ['id' => Accounts::class],
                'staff' => ['id' => 'staff'],
                'partners' => ['memory' => ['users' => []]],
                'members' => ['chain' => ['providers' => ['accounts']]],
            ],
            'firewalls' => [
                'outside' => ['pattern' => '^/outside', 'security' => false],
                'admin' => [
                    'pattern' => '^/admin/',
                    'provider' => 'staff',
                    'form_login' => ['check_path' => '/admin/login'] + $form,
                    'logout' => ['path' => '/admin/logout', 'invalidate_session' => false],
                ],
                'partners' => ['pattern' => '^/partners/', 'provider' => 'partners', 'form_login' => $form],
                // It has the users of `main`, and the next one also its logins.
                'forum' => ['pattern' => '^/forum/', 'provider' => 'members', 'form_login' => ['check_path' => '/forum/login'] + $form],
                'shared' => ['pattern' => '^/shared/', 'provider' => 'accounts', 'context' => 'main', 'form_login' => $form],
                'main' => [
                    'provider' => 'accounts',
                    'lazy' => true,
                    'form_login' => $form,
                    'remember_me' => ['secret' => 'keyboard cat'],
                    'access_token' => ['token_handler' => Accounts::class],
                    'custom_authenticators' => [OwnAuthenticator::class],
                    'switch_user' => true,
                    'logout' => ['path' => 'logout', 'invalidate_session' => !getenv('KEEPS_SESSION')],
                ],
            ],
        ]);
        $services = $container->services()->defaults()->autowire()->autoconfigure();
        foreach ([Accounts::class, 'staff'] as $id) $services->set($id, Accounts::class);
        $services->set(OwnAuthenticator::class, OwnAuthenticator::class);
        foreach ([Responses::class, SecondFactor::class, UserLimit::class, ReportCommand::class] as $class) $services->set($class, $class);
        $services->set('logger', Symfony\Component\HttpKernel\Log\Logger::class)->args(['warning', 'php://stderr'])->autowire(false);
        if (file_exists('tenants.php')) $services->set(LastingId::class, LastingId::class);
        if (file_exists('devices.php')) $services->set(App\Controller\DevicesController::class)->public();
        if (is_dir('vendor')) $services->alias('logins', Logins::class)->public();
    }

    protected function configureRoutes(RoutingConfigurator $routes): void
    {
        if (file_exists('devices.php')) $routes->import(getcwd() . '/devices.php', 'attribute');
        $routes->add('login', '/login/{word}');
        $routes->add('logout', '/logout/{word}')->defaults(['word' => '']);
        foreach (['admin' => '/admin', 'forum' => '/forum', 'partners' => '/partners', 'shared' => '/shared', 'all' => ''] as $name => $prefix) {
            $routes->add($name, "$prefix/{action}/{word}")->controller('kernel::serve')->defaults(['action' => '', 'word' => '']);
        }
    }

    public function serve(
        Request $request,
        Security $security,
        TokenStorageInterface $tokens,
        EventDispatcherInterface $events,
        Accounts $accounts,
        string $action,
        string $word,
    ): Response {
        if (in_array($action, ['register', 'plain']) || $word === 'plain') return new JsonResponse(['id' => $word]);
        $session = $request->getSession();
        if ($action === 'outside') {
            $token = unserialize($session->get('_security_main', 'N;'));
            return new JsonResponse(['user' => $token?->getUserIdentifier()]);
        }
        $user = $action === 'keep' ? null : $security->getUser();
        $page = ['user' => $user?->getUserIdentifier(), 'cart' => $session->get('cart'), 'values' => [$session->get('cart')]];
        if ($request->query->has('gate')) file_get_contents($request->query->get('gate'));
        if ($user === null && in_array($action, ['again', 'relogin', 'password', 'age'])) throw new HttpException(401);
        $logins = $this->container->has('logins') ? $this->container->get('logins') : null;
        $named = $word === '' ? null : $accounts->loadUserByIdentifier($word);
        $tokenOf = fn (User $user) => new UsernamePasswordToken($user, 'main', $user->getRoles());
        switch ($action) {
            case '':
                $page['message'] = implode($session->getFlashBag()->get('notice'));
                break;
            case 'keep':
                $session->set('cart', $word);
                break;
            case 'renew':
                $session->migrate(true);
                break;
            case 'again':
                $security->login($user, 'form_login');
                break;
            case 'relogin':
                $security->logout(false);
                $security->login($user, 'form_login');
                break;
            case 'start':
                $tokens->setToken($tokenOf($named));
                $logins->start();
                break;
            case 'streamed':
                $tokens->setToken($tokenOf($named));
                return new StreamedResponse(function () {
                    echo 'The start';
                    flush();
                });
            case 'sso':
                $user = $named;
                require getcwd() . '/authenticated.php';
                break;
            case 'passwordless':
                $accounts->changePassword($named, '');
                break;
            case 'late-sso':
                $security->login($named, 'form_login');
                $logins->markAsAuthenticated($named);
                break;
            case 'become':
                $security->login($named, 'form_login', $request->query->get('firewall', 'main'), [(new RememberMeBadge())->enable()]);
                break;
            case 'write-token':
                $session->set('_security_main', serialize($tokenOf($named)));
                if ($request->query->has('quietly')) $tokens->setToken(null);
                break;
            case 'forget':
                $tokens->setToken(null);
                $session->invalidate();
                break;
            case 'rename':
                $accounts->rename($user, $word);
                break;
            case 'unsaved':
                $user->{$request->query->get('field')} = $word;
                break;
            case 'reset':
                $accounts->changePassword($user = $named, 'another-secret');
                require getcwd() . '/reset.php';
                break;
            case 'remove':
                $logins->endAll($named, 'account-deleted');
                break;
            case 'fos-reset':
                $accounts->changePassword($named, 'another-secret');
                $events->dispatch(new UserEvent($named), 'fos_user.resetting.reset.completed');
                // The login is that of a registration.
            case 'fos-register':
                $tokens->setToken($tokenOf($named));
                $events->dispatch(new UserEvent($named), 'fos_user.security.implicit_login');
                break;
            case 'first-factor':
                $session->set('awaited', $word);
                break;
            case 'second-factor':
                $security->login($accounts->loadUserByIdentifier($session->remove('awaited')), 'form_login');
                break;
            case 'password':
                if ($request->query->has('end')) $logins->end($request->query->get('end'));
                $accounts->changePassword($user, $word);
                if ($request->query->has('logout')) return $security->logout(false);
                // The password is part of the signature of the "remember me" cookie.
                if ($request->cookies->has('REMEMBERME')) $security->login($user, 'form_login', badges: [(new RememberMeBadge())->enable()]);
                break;
            case 'machine':
                $logins->markAsMachine();
                $security->login($named, 'form_login');
                break;
            case 'list':
            case 'list-of':
                $page = array_map(fn ($device) => (array) $device + [
                    'createdMs' => $device->createdAt->getTimestamp() * 1000,
                    'lastUsedMs' => $device->lastUsedAt->getTimestamp() * 1000,
                ], $action === 'list' ? $logins->devices() : $logins->devicesOf($named));
                break;
            case 'end':
                $logins->end($word);
                break;
            case 'others':
                $logins->endOthers();
                break;
            case 'end-all':
                $logins->endAll(getenv('TENANT') ? $named : $word);
                break;
            case 'age':
                (fn () => $this->authenticatedAt -= 660)->call($logins->firewall());
                break;
            case 'confirm':
                $logins->confirm();
                break;
        }
        return new JsonResponse($page);
    }
}
