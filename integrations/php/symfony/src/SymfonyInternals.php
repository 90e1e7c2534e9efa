<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use ReflectionMethod;
use Symfony\Bundle\SecurityBundle\Security\FirewallConfig;
use Symfony\Component\DependencyInjection\Argument\IteratorArgument;
use Symfony\Component\DependencyInjection\ContainerBuilder;
use Symfony\Component\DependencyInjection\Exception\LogicException;
use Symfony\Component\DependencyInjection\Reference;
use Symfony\Component\EventDispatcher\EventDispatcher;
use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\HttpFoundation\Response;
use Symfony\Component\HttpFoundation\Session\Session;
use Symfony\Component\HttpFoundation\Session\Storage\MockArraySessionStorage;
use Symfony\Component\HttpKernel\Controller\ControllerResolver;
use Symfony\Component\HttpKernel\Event\RequestEvent;
use Symfony\Component\HttpKernel\Event\ResponseEvent;
use Symfony\Component\HttpKernel\HttpKernel;
use Symfony\Component\HttpKernel\Kernel;
use Symfony\Component\Security\Core\Authentication\Token\Storage\TokenStorage;
use Symfony\Component\Security\Core\Authentication\Token\UsernamePasswordToken;
use Symfony\Component\Security\Core\User\InMemoryUser;
use Symfony\Component\Security\Http\Authenticator\Debug\TraceableAuthenticator;
use Symfony\Component\Security\Http\Firewall\ContextListener;
use Symfony\Component\Security\Http\RememberMe\ResponseListener;
use Throwable;

/** @internal Verifies what the bundle uses of Symfony although Symfony does not promise it. */
final class SymfonyInternals
{
    /** Positions among the arguments of FirewallConfig. */
    public const SECURITY_ENABLED = 3;
    public const STATELESS = 4;
    public const PROVIDER = 5;
    public const CONTEXT = 6;
    /** The service that reloads a session's user, and the position of its providers. */
    public const CONTEXT_LISTENER = 'security.context_listener';
    public const USER_PROVIDERS = 1;
    /** Positions among the arguments of an LDAP provider. */
    public const LDAP_UID_KEY = 5;
    public const LDAP_EXTRA_FIELDS = 8;

    /** @throws LogicException */
    public static function check(): void
    {
        $checks = [
            'how a firewall saves its token' => self::savesTokenByAttribute(...),
            'the arguments of FirewallConfig' => self::hasFirewallArguments(...),
            'Session::getUsageIndex()' => fn () => (new ReflectionMethod(Session::class, 'getUsageIndex'))
                ->returnsReference(),
            'the attribute for "remember me"' => fn () => defined(ResponseListener::class . '::COOKIE_ATTR_NAME'),
            'TraceableAuthenticator' => fn () => method_exists(TraceableAuthenticator::class, 'getAuthenticator'),
        ];
        foreach ($checks as $what => $check) {
            try {
                [$holds, $error] = [$check(), null];
            } catch (Throwable $error) {
                $holds = false;
            }
            if (!$holds) {
                throw self::changed($what, $error);
            }
        }
    }

    /**
     * @return list<Reference> the providers with which every firewall reloads a session's user
     * @throws LogicException
     */
    public static function providersOfFirewalls(ContainerBuilder $container): array
    {
        $listener = $container->getDefinitions()[self::CONTEXT_LISTENER] ?? null;
        $providers = $listener?->getArguments()[self::USER_PROVIDERS] ?? null;

        return $providers instanceof IteratorArgument
            ? $providers->getValues()
            : throw self::changed('how a firewall gets its user providers');
    }

    private static function changed(string $what, ?Throwable $cause = null): LogicException
    {
        return new LogicException('Holdfast: Symfony ' . Kernel::VERSION . " has changed $what, on which the bundle "
            . 'depends. Upgrade holdfast/symfony, or return to the previous Symfony.', 0, $cause);
    }

    private static function hasFirewallArguments(): bool
    {
        $names = array_column((new ReflectionMethod(FirewallConfig::class, '__construct'))->getParameters(), 'name');

        return [$names[self::SECURITY_ENABLED], $names[self::STATELESS], $names[self::PROVIDER], $names[self::CONTEXT]]
            === ['securityEnabled', 'stateless', 'provider', 'context'];
    }

    /** A firewall must set the attribute, and save its token under that name only while the attribute is there. */
    private static function savesTokenByAttribute(): bool
    {
        $field = ContextSession::TOKEN_PREFIX . 'probe';
        $kernel = new HttpKernel(new EventDispatcher(), new ControllerResolver());
        $listener = new ContextListener($tokens = new TokenStorage(), [], 'probe');
        $request = new Request();
        $request->setSession($session = new Session(new MockArraySessionStorage()));
        $listener->authenticate(new RequestEvent($kernel, $request, HttpKernel::MAIN_REQUEST));
        $tokens->setToken(new UsernamePasswordToken(new InMemoryUser('probe', null), 'probe'));
        $saves = function () use ($listener, $kernel, $request, $session, $field): bool {
            $session->clear();
            $listener->onKernelResponse(new ResponseEvent($kernel, $request, HttpKernel::MAIN_REQUEST, new Response()));

            return $session->has($field);
        };
        $isSet = $request->attributes->get(ContextSession::FIREWALL_RUN) === $field && $saves();
        $request->attributes->remove(ContextSession::FIREWALL_RUN);

        return $isSet && !$saves();
    }
}
