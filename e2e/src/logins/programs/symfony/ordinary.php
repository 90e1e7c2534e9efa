<?php
// An ordinary application with Doctrine. Of the manual's files, it reads only holdfast.yaml. With a command, it is bin/console.
foreach (['Bundle/FrameworkBundle', 'Bundle/SecurityBundle', 'Bridge/Doctrine', 'Component/Console', 'Component/Yaml'] as $part) {
    require_once "Symfony/$part/autoload.php";
}
require_once 'Doctrine/ORM/autoload.php';
if (getenv('REDIS_CLIENT') === 'predis') require_once 'Predis/autoload.php';
require_once getenv('SHARED') . '/vendor/autoload.php';
require_once __DIR__ . '/doctrine.php';

use Doctrine\DBAL\Exception\UniqueConstraintViolationException;
use Doctrine\ORM\EntityManagerInterface;
use Doctrine\ORM\Mapping as ORM;
use Symfony\Bundle\SecurityBundle\Security;
use Symfony\Component\Console\Attribute\AsCommand;
use Symfony\Component\Console\Command\Command;
use Symfony\Component\Console\Input\{InputArgument, InputInterface};
use Symfony\Component\Console\Output\OutputInterface;
use Symfony\Component\DependencyInjection\Loader\Configurator\ContainerConfigurator;
use Symfony\Component\EventDispatcher\EventDispatcherInterface;
use Symfony\Component\HttpFoundation\{JsonResponse, Request, Response};
use Symfony\Component\Routing\Loader\Configurator\RoutingConfigurator;
use Symfony\Component\Security\Core\Exception\UnsupportedUserException;
use Symfony\Component\Security\Core\User\{InMemoryUser, PasswordAuthenticatedUserInterface, PasswordUpgraderInterface};
use Symfony\Component\Security\Core\User\{UserInterface, UserProviderInterface};

use function Symfony\Component\DependencyInjection\Loader\Configurator\service;

#[ORM\Entity(repositoryClass: Customers::class)]
class Customer implements UserInterface, PasswordAuthenticatedUserInterface
{
    #[ORM\Id, ORM\GeneratedValue, ORM\Column]
    public ?int $id = null;
    #[ORM\Column(unique: true)]
    public string $email;
    #[ORM\Column]
    public string $nickname;
    #[ORM\Column]
    public string $hash;
    #[ORM\Column]
    public string $note = '';

    public function getId(): ?int
    {
        return $this->id;
    }

    public function getUserIdentifier(): string
    {
        return $this->email;
    }

    public function getPassword(): string
    {
        return $this->hash;
    }

    public function getRoles(): array
    {
        return ['ROLE_USER'];
    }

    public function eraseCredentials(): void {}
}

class Customers extends Doctrine\ORM\EntityRepository implements PasswordUpgraderInterface
{
    public function upgradePassword(PasswordAuthenticatedUserInterface $user, string $newHashedPassword): void
    {
        $user->hash = $newHashedPassword;
        $this->getEntityManager()->flush();
    }
}

/** The application's own provider of the same entity. */
class CustomerProvider extends Symfony\Bridge\Doctrine\Security\User\EntityUserProvider {}

/** Has other people under the customers' names, and claims every class. */
class StaffProvider implements UserProviderInterface
{
    public function loadUserByIdentifier(string $identifier): UserInterface
    {
        return new InMemoryUser($identifier, 'secret');
    }

    public function refreshUser(UserInterface $user): UserInterface
    {
        return $user instanceof InMemoryUser ? $user : throw new UnsupportedUserException();
    }

    public function supportsClass(string $class): bool
    {
        return true;
    }
}

/** Doctrine removes this ID from an account that it deletes. */
class CustomerId
{
    public function __invoke(Customer $user): string
    {
        return "customer-$user->id";
    }
}

#[AsCommand('shop:password')]
class PasswordCommand extends Command
{
    public function __construct(private EntityManagerInterface $manager)
    {
        parent::__construct();
        $this->addArgument('name', InputArgument::REQUIRED);
    }

    protected function execute(InputInterface $input, OutputInterface $output): int
    {
        $user = $this->manager->getRepository(Customer::class)->findOneBy(['email' => $input->getArgument('name')]);
        $this->manager->wrapInTransaction(fn () => $user->hash = 'locked');
        return self::SUCCESS;
    }
}

class OrdinaryKernel extends Symfony\Component\HttpKernel\Kernel
{
    use Symfony\Bundle\FrameworkBundle\Kernel\MicroKernelTrait;

    private const COST = 4;

    public function getProjectDir(): string
    {
        return getcwd();
    }

    public function registerBundles(): iterable
    {
        yield new Symfony\Bundle\FrameworkBundle\FrameworkBundle();
        yield new Symfony\Bundle\SecurityBundle\SecurityBundle();
        yield new DoctrineWiringBundle();
        yield new Holdfast\Symfony\HoldfastSymfonyBundle();
    }

    protected function configureContainer(ContainerConfigurator $container): void
    {
        $container->import(getcwd() . '/holdfast.yaml');
        if (getenv('HOLDFAST')) $container->extension('holdfast', json_decode(getenv('HOLDFAST'), true));
        $container->extension('framework', ['secret' => 'keyboard cat']);
        $container->services()
            ->set(CustomerId::class, CustomerId::class)
            ->set(StaffProvider::class, StaffProvider::class)
            ->set(CustomerProvider::class, CustomerProvider::class)->args([service('doctrine'), Customer::class, 'email'])
            ->set(PasswordCommand::class, PasswordCommand::class)->autowire()->tag('console.command');
        $form = fn (string $route) => ['check_path' => $route, 'post_only' => false, 'password_parameter' => 'password'];
        $container->extension('security', [
            'password_hashers' => [Customer::class => ['algorithm' => 'bcrypt', 'cost' => self::COST], InMemoryUser::class => 'plaintext'],
            'providers' => [
                'by_email' => ['entity' => ['class' => Customer::class, 'property' => 'email']],
                'by_nickname' => ['entity' => ['class' => Customer::class, 'property' => 'nickname']],
                'own' => ['id' => CustomerProvider::class],
                'staff' => ['id' => StaffProvider::class],
            ],
            'firewalls' => [
                'api' => ['pattern' => '^/api/', 'form_login' => ['provider' => 'by_nickname'] + $form('api_login')],
                'own' => ['pattern' => '^/own/', 'provider' => 'own', 'form_login' => $form('own_login')],
                'staff' => ['pattern' => '^/staff/', 'provider' => 'staff', 'form_login' => $form('staff_login')],
                'main' => [
                    'lazy' => true,
                    'provider' => 'by_email',
                    'form_login' => $form('login'),
                    'logout' => true,
                    'remember_me' => ['secret' => 'keyboard cat', 'remember_me_parameter' => 'remember'],
                ],
            ],
        ]);
    }

    protected function configureRoutes(RoutingConfigurator $routes): void
    {
        $routes->add('login', '/login/{name}');
        foreach (['api', 'own', 'staff'] as $firewall) $routes->add("{$firewall}_login", "/$firewall/login/{name}");
        $routes->add('page', '/')->controller('kernel::page');
        foreach (['register', 'change', 'endAll'] as $action) $routes->add($action, "/$action/{name}")->controller("kernel::$action");
    }

    public function page(Security $security): Response
    {
        return new JsonResponse(['user' => $security->getUser()?->getUserIdentifier()]);
    }

    public function register(EntityManagerInterface $manager, string $name): Response
    {
        $manager->persist($user = new Customer());
        [$user->email, $user->nickname, $user->hash] = [$name, $name, self::hash('secret')];
        $manager->flush();
        return new JsonResponse(['id' => $name]);
    }

    /** Writes the query's fields into any account, and saves them in the way that `save` names. */
    public function change(Request $request, Security $security, EntityManagerInterface $manager, EventDispatcherInterface $events, string $name): Response
    {
        $security->getUser();
        [$query, $connection] = [$request->query, $manager->getConnection()];
        $user = $manager->getRepository(Customer::class)->findOneBy(['email' => $name]);
        $user->email = $query->get('email', $user->email);
        $user->note .= $query->get('note');
        if ($query->has('password')) $user->hash = self::hash($query->get('password'));
        switch ($save = $query->get('save')) {
            case 'remove':
                $manager->remove($user);
                // The removal needs a flush too.
            case 'flush':
                $manager->flush();
                break;
            case 'commit':
            case 'rollback':
                $connection->beginTransaction();
                $manager->flush();
                $connection->$save();
                break;
            case 'fail':
                try {
                    $manager->flush();
                    throw new LogicException('The flush succeeded.');
                } catch (UniqueConstraintViolationException) {
                    break;
                }
            case 'terminate':
                $events->addListener('kernel.terminate', fn () => $manager->flush());
                break;
            case 'outdate':
                $user->hash = self::hash('secret', self::COST + 1);
                // Doctrine's events do not see that.
            case 'sql':
                $connection->update('Customer', ['hash' => $user->hash], ['id' => $user->id]);
                break;
        }
        if ($query->has('logout')) $security->logout(false);
        return new JsonResponse(['hash' => $user->hash]);
    }

    /** The only route that calls the bundle, as the manual asks after a reset with SQL. */
    public function endAll(Holdfast\Symfony\Logins $logins, EntityManagerInterface $manager, string $name): Response
    {
        $logins->endAll($manager->getRepository(Customer::class)->findOneBy(['email' => $name]), 'password-change');
        return new Response();
    }

    private static function hash(string $password, int $cost = self::COST): string
    {
        return password_hash($password, PASSWORD_BCRYPT, ['cost' => $cost]);
    }
}

Symfony\Component\ErrorHandler\ErrorHandler::register();
$kernel = new OrdinaryKernel('prod', false);
if (PHP_SAPI === 'cli') exit((new Symfony\Bundle\FrameworkBundle\Console\Application($kernel))->run());

$_GET['_username'] = basename(parse_url($_SERVER['REQUEST_URI'], PHP_URL_PATH));
$request = Request::createFromGlobals();
$response = $kernel->handle($request)->send();
$kernel->terminate($request, $response);
