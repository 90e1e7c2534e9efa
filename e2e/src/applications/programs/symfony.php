<?php
// Symfony, with the recipe's framework.yaml in the working directory. Serves every path: php -S HOST:PORT symfony.php
require 'Symfony/Bundle/FrameworkBundle/autoload.php';
require getcwd() . '/handler.php';
require getcwd() . '/front.php';

use Symfony\Bundle\FrameworkBundle\Kernel\MicroKernelTrait;
use Symfony\Component\DependencyInjection\Loader\Configurator\ContainerConfigurator;
use Symfony\Component\HttpFoundation\JsonResponse;
use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\Routing\Loader\Configurator\RoutingConfigurator;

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
    }

    protected function configureContainer(ContainerConfigurator $container): void
    {
        $container->import(getcwd() . '/framework.yaml');
        $container->extension('framework', [
            'secret' => 'keyboard cat',
            'session' => [
                'storage_factory_id' => 'session.storage.factory.native',
                'gc_maxlifetime' => (int) getenv('LIFETIME_S'),
            ],
        ]);
    }

    protected function configureRoutes(RoutingConfigurator $routes): void
    {
        $routes->add('all', '/{what}/{word}')->controller('kernel::serve')->defaults(['what' => '', 'word' => '']);
    }

    public function serve(Request $request, string $what, string $word): JsonResponse
    {
        $session = $request->getSession();
        match ($what) {
            'login' => $session->start() && $session->migrate(true) && $session->set('user', $word),
            'keep' => $session->set('value', $word),
            'logout' => $session->start() && $session->invalidate(),
            '' => null,
        };
        return new JsonResponse(['user' => $session->get('user'), 'values' => [$session->get('value')]]);
    }
}

Symfony\Component\ErrorHandler\ErrorHandler::register();
$kernel = new Kernel('prod', false);
$request = Request::createFromGlobals();
$response = $kernel->handle($request)->send();
$kernel->terminate($request, $response);
