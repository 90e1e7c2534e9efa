<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Closure;
use Doctrine\ORM\EntityManagerInterface;
use Doctrine\ORM\Event\OnFlushEventArgs;
use Doctrine\ORM\Event\PostUpdateEventArgs;
use Doctrine\Persistence\ManagerRegistry;
use Symfony\Component\EventDispatcher\EventSubscriberInterface;
use Symfony\Component\HttpKernel\KernelEvents;
use Symfony\Component\Security\Core\User\UserInterface;
use Symfony\Component\Security\Http\Authenticator\Passport\Badge\PasswordUpgradeBadge;
use Symfony\Component\Security\Http\Event\LoginSuccessEvent;
use WeakMap;

/** @internal Ends an account's logins when Doctrine's ORM has saved a new password or ID for it, or has deleted it. */
final class DoctrineAccounts implements EventSubscriberInterface
{
    public const DOCTRINE_EVENTS = ['onFlush', 'postUpdate', 'postFlush'];

    /** @var array<int, EntityChange> by the entity's object ID, until their transaction has ended */
    private array $changes = [];
    /** @var WeakMap<UserInterface, Credentials|true> the result of a login's rehashing, or true while that runs */
    private WeakMap $rehashes;

    /** @param Closure(): Logins $logins is lazy, since every command ends here, also where the URL's variable is unset */
    public function __construct(private readonly Closure $logins, private readonly ?ManagerRegistry $doctrine)
    {
        $this->rehashes = new WeakMap();
    }

    public static function getSubscribedEvents(): array
    {
        return [
            // Symfony rehashes a password at priority 0.
            LoginSuccessEvent::class => [['beforeRehash', 1], ['afterRehash', -1]],
            // The application's own transaction has ended by these events. The first precedes the bundle's cookie.
            KernelEvents::RESPONSE => ['settleEnded', 2],
            KernelEvents::TERMINATE => ['settleAll', -1024],
            'console.terminate' => 'settleAll',
            'Symfony\Component\Messenger\Event\WorkerRunningEvent' => 'settleAll',
        ];
    }

    public function beforeRehash(LoginSuccessEvent $event): void
    {
        if ($event->getPassport()->hasBadge(PasswordUpgradeBadge::class)) {
            $this->rehashes[$event->getUser()] = true;
        }
    }

    public function afterRehash(LoginSuccessEvent $event): void
    {
        if (isset($this->rehashes[$event->getUser()])) {
            $this->rehashes[$event->getUser()] = Credentials::of($event->getUser(), $this->ids());
        }
    }

    public function onFlush(OnFlushEventArgs $event): void
    {
        $manager = $event->getObjectManager();
        foreach ($manager->getUnitOfWork()->getScheduledEntityDeletions() as $entity) {
            if ($entity instanceof UserInterface) {
                // A reference that was never loaded has no identifier once its row is gone.
                $manager->initializeObject($entity);
                $earlier = $manager->getUnitOfWork()->getOriginalEntityData($entity);
                $this->note(new EntityChange($manager, $entity, $this->ids(), $earlier));
            }
        }
    }

    public function postUpdate(PostUpdateEventArgs $event): void
    {
        [$manager, $entity] = [$event->getObjectManager(), $event->getObject()];
        if (!$entity instanceof UserInterface) {
            return;
        }
        $pairs = array_filter($manager->getUnitOfWork()->getEntityChangeSet($entity), is_array(...));
        $earlier = array_map(fn (array $pair) => $pair[0], $pairs);
        $change = new EntityChange($manager, $entity, $this->ids(), $earlier);
        if ($change->concernsCredentials()) {
            $this->note($change);
        }
    }

    public function postFlush(): void
    {
        $this->settleEnded();
    }

    public function settleEnded(): void
    {
        $hasEnded = fn (EntityChange $change) => !$change->manager->getConnection()->isTransactionActive();
        $this->settle(array_filter($this->changes, $hasEnded));
    }

    public function settleAll(): void
    {
        $this->settle($this->changes);
    }

    /** The credentials that the database has for this user. Null if Doctrine does not manage her. */
    public function savedFor(UserInterface $user): ?Credentials
    {
        $manager = $this->doctrine?->getManagerForClass($user::class);

        return $manager instanceof EntityManagerInterface && $manager->contains($user)
            ? (new EntityChange($manager, $user, $this->ids()))->saved()
            : null;
    }

    private function ids(): UserIds
    {
        return ($this->logins)()->ids();
    }

    /** The first change of a transaction has the credentials that the logins know. */
    private function note(EntityChange $change): void
    {
        if ($change->before->id !== null) {
            $this->changes[spl_object_id($change->user)] ??= $change;
        }
    }

    /** @param array<int, EntityChange> $changes */
    private function settle(array $changes): void
    {
        foreach ($changes as $key => $change) {
            unset($this->changes[$key]);
            [$before, $after] = [$change->before, $change->saved()];
            if ($after === null || !($after->equals($before) || $this->isRehash($change->user, $before, $after))) {
                ($this->logins)()->entityChanged($change, $after);
            }
        }
    }

    private function isRehash(UserInterface $user, Credentials $before, Credentials $after): bool
    {
        $rehash = $this->rehashes[$user] ?? null;

        return $before->id === $after->id && ($rehash === true || $rehash?->equals($after));
    }
}
