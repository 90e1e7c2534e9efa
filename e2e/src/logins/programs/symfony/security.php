<?php
use Symfony\Bundle\SecurityBundle\Security;
use Symfony\Component\Console\Command\Command;
use Symfony\Component\Console\Input\{InputArgument, InputInterface};
use Symfony\Component\Console\Output\OutputInterface;
use Symfony\Component\EventDispatcher\EventSubscriberInterface;
use Symfony\Component\HttpFoundation\{JsonResponse, Request, RequestStack, Response};
use Symfony\Component\HttpFoundation\Session\{Session, Storage\MockArraySessionStorage};
use Symfony\Component\HttpKernel\Event\ExceptionEvent;
use Symfony\Component\HttpKernel\Exception\HttpExceptionInterface;
use Symfony\Component\Security\Core\Authentication\Token\TokenInterface;
use Symfony\Component\Security\Core\Exception\AuthenticationException;
use Symfony\Component\Security\Core\User\{EquatableInterface, PasswordAuthenticatedUserInterface, UserInterface, UserProviderInterface};
use Symfony\Component\Security\Http\AccessToken\AccessTokenHandlerInterface;
use Symfony\Component\Security\Http\Authentication\{AuthenticationFailureHandlerInterface, AuthenticationSuccessHandlerInterface};
use Symfony\Component\Security\Http\Authenticator\Passport\Badge\UserBadge;
use Symfony\Component\Security\Http\Authenticator\Passport\SelfValidatingPassport;
use Symfony\Component\Security\Http\Event\{LogoutEvent, SwitchUserEvent};

class User implements UserInterface, PasswordAuthenticatedUserInterface
{
    private string $tenant;

    public function __construct(public string $name, public string $password)
    {
        $this->tenant = (string) getenv('TENANT');
    }

    public function getUserIdentifier(): string
    {
        return $this->name;
    }

    public function getTenant(): string
    {
        return $this->tenant;
    }

    /** The name at the registration, in lower case, stands for an account's number. */
    public function getId(): string
    {
        if (str_starts_with($this->name, 'broken')) throw new RuntimeException('This account has no ID.');
        return strtolower((new Accounts())->firstNameOf($this));
    }

    public function getPassword(): string
    {
        return $this->password;
    }

    public function getRoles(): array
    {
        return ['ROLE_USER', 'ROLE_ALLOWED_TO_SWITCH'];
    }

    public function eraseCredentials(): void {}
}

/** The class of the accounts whose names begin with `equatable`. */
class EquatableUser extends User implements EquatableInterface
{
    public function isEqualTo(UserInterface $user): bool
    {
        return $user->getPassword() === $this->password;
    }
}

class UserLimit
{
    public function __invoke(User $user): ?int
    {
        return (int) getenv('LIMIT') ?: null;
    }
}

/** Every name has an account, whose password is `secret` until it is changed. */
class Accounts implements UserProviderInterface, AccessTokenHandlerInterface
{
    public static bool $isDown = false;
    /** An account whose name begins with `mapped` has one object in a request, as with an ORM. */
    private static array $mapped = [];

    public function loadUserByIdentifier(string $identifier): UserInterface
    {
        $file = $this->fileOf($identifier);
        $class = str_starts_with($identifier, 'equatable') ? EquatableUser::class : User::class;
        $user = new $class($identifier, is_file($file) ? file_get_contents($file) : 'secret');
        return str_starts_with($identifier, 'mapped') ? self::$mapped[$identifier] ??= $user : $user;
    }

    public function changePassword(User $user, string $password): void
    {
        file_put_contents($this->fileOf($user->name), $user->password = $password);
    }

    public function rename(User $user, string $name): void
    {
        file_put_contents($this->fileOf("first name of $name"), $this->firstNameOf($user));
        file_put_contents($this->fileOf("next name of $user->name"), $name);
        $user->name = $name;
    }

    public function firstNameOf(User $user): string
    {
        return is_file($file = $this->fileOf("first name of $user->name")) ? file_get_contents($file) : $user->name;
    }

    public function refreshUser(UserInterface $user): UserInterface
    {
        if (self::$isDown) throw new RuntimeException('The database of accounts is down.');
        $renamed = $this->fileOf("next name of $user->name");
        return $this->loadUserByIdentifier(is_file($renamed) ? file_get_contents($renamed) : $user->name);
    }

    public function supportsClass(string $class): bool
    {
        return is_a($class, User::class, true);
    }

    public function getUserBadgeFrom(string $accessToken): UserBadge
    {
        return new UserBadge($accessToken);
    }

    private function fileOf(string $name): string
    {
        return dirname(getcwd()) . '/password-' . md5($name);
    }
}

/** Logs in by a link, or by a header, and lets the request continue. */
class OwnAuthenticator extends Symfony\Component\Security\Http\Authenticator\AbstractAuthenticator
{
    public function supports(Request $request): bool
    {
        if ($request->headers->has('Strict') && !$request->headers->has('Authorization')) throw new AuthenticationException();
        return $request->query->has('link') || $request->headers->has('Always')
            || str_starts_with($request->headers->get('Authorization', ''), 'Own ');
    }

    public function authenticate(Request $request): SelfValidatingPassport
    {
        if ($request->query->has('expired')) throw new AuthenticationException();
        $name = $request->query->get('link') ?? $request->headers->get('Link-For') ?? $request->getUser();
        return new SelfValidatingPassport(new UserBadge($name ?? substr($request->headers->get('Authorization'), 4)));
    }

    public function onAuthenticationSuccess(Request $request, TokenInterface $token, string $firewallName): ?Response
    {
        return null;
    }

    public function onAuthenticationFailure(Request $request, AuthenticationException $exception): ?Response
    {
        return new Response(status: 401);
    }
}

/** A job that logs users in, as for a renderer of their reports. */
#[Symfony\Component\Console\Attribute\AsCommand('shop:report')]
class ReportCommand extends Command
{
    public function __construct(private Security $security, private RequestStack $requests, private Accounts $accounts)
    {
        parent::__construct();
        $this->addArgument('names', InputArgument::IS_ARRAY);
    }

    protected function execute(InputInterface $input, OutputInterface $output): int
    {
        foreach ($input->getArgument('names') as $name) {
            $this->requests->push($request = Request::create('/'));
            $request->setSession(new Session(new MockArraySessionStorage()));
            $this->security->login($this->accounts->loadUserByIdentifier($name), 'form_login', 'main');
            $this->requests->pop();
        }
        return self::SUCCESS;
    }
}

/** Replaces Symfony's redirects and error pages. */
class Responses implements AuthenticationSuccessHandlerInterface, AuthenticationFailureHandlerInterface, EventSubscriberInterface
{
    public function __construct(private Security $security) {}

    public static function getSubscribedEvents(): array
    {
        return [LogoutEvent::class => ['onLogout', -100], 'security.switch_user' => 'onSwitch', 'kernel.exception' => ['onError', -10]];
    }

    public function onAuthenticationSuccess(Request $request, TokenInterface $token): Response
    {
        return new Response();
    }

    public function onAuthenticationFailure(Request $request, AuthenticationException $exception): Response
    {
        return new Response($exception->getMessage(), 401);
    }

    /** Runs after the firewall has invalidated the session. */
    public function onLogout(LogoutEvent $event): void
    {
        $message = $event->getRequest()->attributes->get('word');
        if ($message) $event->getRequest()->getSession()->getFlashBag()->add('notice', $message);
        $event->setResponse(new Response());
    }

    public function onSwitch(SwitchUserEvent $event): void
    {
        if ($event->getRequest()->query->has('gate')) file_get_contents($event->getRequest()->query->get('gate'));
    }

    public function onError(ExceptionEvent $event): void
    {
        $error = $event->getThrowable();
        try {
            $user = $this->security->getUser()?->getUserIdentifier();
        } catch (Throwable) {
            $user = null;
        }
        $status = $error instanceof HttpExceptionInterface ? $error->getStatusCode() : 500;
        $event->setResponse(new JsonResponse(['user' => $user, 'error' => $error->getMessage()], $status));
    }
}
