<?php
// Symfony with its firewall, and the recipe's files in the working directory. Serves every path: php -S HOST:PORT symfony.php
require 'Symfony/Bundle/FrameworkBundle/autoload.php';
require 'Symfony/Bundle/SecurityBundle/autoload.php';
foreach (['handler', 'users', 'front'] as $name) if (file_exists("$name.php")) require getcwd() . "/$name.php";

use Symfony\Bundle\FrameworkBundle\Kernel\MicroKernelTrait;
use Symfony\Component\DependencyInjection\Loader\Configurator\ContainerConfigurator;
use Symfony\Component\HttpFoundation\{JsonResponse, Request, Response};
use Symfony\Component\Routing\Loader\Configurator\RoutingConfigurator;
use Symfony\Component\Security\Core\Authentication\Token\TokenInterface;
use Symfony\Component\Security\Core\Exception\AuthenticationException;
use Symfony\Component\Security\Core\Security;
use Symfony\Component\Security\Core\User\{InMemoryUser, InMemoryUserProvider, UserInterface};
use Symfony\Component\Security\Http\Authenticator\AbstractAuthenticator;
use Symfony\Component\Security\Http\Authenticator\Passport\{Badge\UserBadge, Passport, SelfValidatingPassport};
use Symfony\Component\Security\Http\Event\LogoutEvent;

class Accounts extends InMemoryUserProvider
{
    public function loadUserByIdentifier(string $identifier): UserInterface
    {
        return new InMemoryUser($identifier, null);
    }

    public function refreshUser(UserInterface $user): UserInterface
    {
        return $user;
    }
}

class Login extends AbstractAuthenticator
{
    public function supports(Request $request): ?bool
    {
        return $request->attributes->get('action') === 'login';
    }

    public function authenticate(Request $request): Passport
    {
        return new SelfValidatingPassport(new UserBadge($request->attributes->get('word')));
    }

    public function onAuthenticationSuccess(Request $request, TokenInterface $token, string $firewallName): ?Response
    {
        return new Response();
    }

    public function onAuthenticationFailure(Request $request, AuthenticationException $exception): ?Response
    {
        throw $exception;
    }

    /** Runs after the firewall has invalidated the session. */
    public function onLogout(LogoutEvent $event): void
    {
        $message = $event->getRequest()->attributes->get('word');
        if ($message) $event->getRequest()->getSession()->getFlashBag()->add('notice', $message);
        $event->setResponse(new Response());
    }
}

class Kernel extends Symfony\Component\HttpKernel\Kernel
{
    use MicroKernelTrait;

    public function getProjectDir(): string
    {
        return getcwd();
    }

    public function registerBundles(): iterable
    {
        yield new Symfony\Bundle\FrameworkBundle\FrameworkBundle();
        yield new Symfony\Bundle\SecurityBundle\SecurityBundle();
    }

    protected function configureContainer(ContainerConfigurator $container): void
    {
        $container->import(getcwd() . '/*.yaml');
        $container->extension('framework', [
            'secret' => 'keyboard cat',
            'session' => ['storage_factory_id' => 'session.storage.factory.native'],
        ]);
        $container->extension('security', [
            'enable_authenticator_manager' => true,
            'providers' => ['accounts' => ['id' => Accounts::class]],
            'firewalls' => ['main' => ['lazy' => true, 'custom_authenticator' => Login::class, 'logout' => ['path' => 'logout']]],
        ]);
        $services = $container->services();
        $services->set(Accounts::class, Accounts::class);
        $services->set(Login::class, Login::class)
            ->tag('kernel.event_listener', ['event' => LogoutEvent::class, 'method' => 'onLogout', 'priority' => -100]);
        $services->alias('sessions', 'holdfast.sessions')->public();
    }

    protected function configureRoutes(RoutingConfigurator $routes): void
    {
        $routes->add('logout', '/logout/{word}')->defaults(['word' => '']);
        $routes->add('all', '/{action}/{word}')->controller('kernel::serve')->defaults(['action' => '', 'word' => '']);
    }

    public function serve(Request $request, Security $security, string $action, string $word): JsonResponse
    {
        $session = $request->getSession();
        $page = ['user' => $security->getUser()?->getUserIdentifier(), 'cart' => $session->get('cart')];
        if ($request->query->has('gate')) file_get_contents($request->query->get('gate'));
        match ($action) {
            'keep' => $session->set('cart', $word),
            'renew' => $session->migrate(true),
            'others' => $this->container->get('sessions')->logOutOtherDevices($security->getUser()),
            '' => $page['message'] = implode($session->getFlashBag()->get('notice')),
        };
        return new JsonResponse($page);
    }
}

Symfony\Component\ErrorHandler\ErrorHandler::register();
$kernel = new Kernel('prod', false);
$request = Request::createFromGlobals();
$response = $kernel->handle($request)->send();
$kernel->terminate($request, $response);
