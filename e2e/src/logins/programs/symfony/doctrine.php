<?php
// Debian has Doctrine and Symfony's bridge, but not DoctrineBundle. This registers the same services, with an SQLite file.
use Doctrine\DBAL\DriverManager;
use Doctrine\ORM\{EntityManager, EntityManagerInterface};
use Symfony\Bridge\Doctrine\ContainerAwareEventManager;
use Symfony\Bridge\Doctrine\DependencyInjection\CompilerPass\RegisterEventListenersAndSubscribersPass;
use Symfony\Bridge\Doctrine\DependencyInjection\Security\UserProvider\EntityFactory;
use Symfony\Bridge\Doctrine\Security\User\EntityUserProvider;
use Symfony\Component\DependencyInjection\{Container, ContainerBuilder, Reference};

class Registry extends Symfony\Bridge\Doctrine\ManagerRegistry
{
    public function __construct(Container $container)
    {
        $this->container = $container;
        parent::__construct('ORM', [], ['default' => EntityManagerInterface::class], 'default', 'default', Doctrine\Persistence\Proxy::class);
    }

    public static function createManager(ContainerAwareEventManager $events): EntityManager
    {
        $config = new Doctrine\ORM\Configuration();
        $config->setMetadataDriverImpl(new Doctrine\ORM\Mapping\Driver\AttributeDriver([]));
        if (method_exists($config, 'enableNativeLazyObjects')) $config->enableNativeLazyObjects(true);
        else [$config->setProxyDir(getcwd()), $config->setProxyNamespace('Proxies')];
        $isNew = !file_exists('shop.sqlite');
        $manager = new EntityManager(DriverManager::getConnection(['driver' => 'pdo_sqlite', 'path' => 'shop.sqlite']), $config, $events);
        $manager->getConnection()->executeStatement('PRAGMA synchronous = OFF');
        if ($isNew) (new Doctrine\ORM\Tools\SchemaTool($manager))->createSchema([$manager->getClassMetadata(Customer::class)]);
        return $manager;
    }
}

class DoctrineWiringBundle extends Symfony\Component\HttpKernel\Bundle\Bundle
{
    public function build(ContainerBuilder $container): void
    {
        $container->setParameter('doctrine.connections', ['default' => 'doctrine.dbal.default_connection']);
        $container->addCompilerPass(new RegisterEventListenersAndSubscribersPass('doctrine.connections', 'doctrine.dbal.%s_connection.event_manager', 'doctrine'));
        $container->getExtension('security')->addUserProviderFactory(new EntityFactory('entity', 'doctrine.orm.security.user.provider'));
        $container->register('doctrine', Registry::class)->addArgument(new Reference('service_container'));
        $container->register('doctrine.orm.security.user.provider', EntityUserProvider::class)->setAbstract(true)->addArgument(new Reference('doctrine'));
        $container->register($events = 'doctrine.dbal.default_connection.event_manager', ContainerAwareEventManager::class)
            ->addArgument(new Reference('service_container'));
        $container->register(EntityManagerInterface::class, EntityManager::class)
            ->setFactory([Registry::class, 'createManager'])->addArgument(new Reference($events))->setPublic(true);
    }
}
