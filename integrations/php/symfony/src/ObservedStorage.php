<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Closure;
use Symfony\Component\HttpFoundation\Session\SessionBagInterface;
use Symfony\Component\HttpFoundation\Session\Storage\MetadataBag;
use Symfony\Component\HttpFoundation\Session\Storage\SessionStorageInterface;

/** @internal Announces each use of a session's bags. */
final class ObservedStorage implements SessionStorageInterface
{
    public function __construct(private readonly SessionStorageInterface $storage, private readonly Closure $beforeUse)
    {
    }

    public function getBag(string $name): SessionBagInterface
    {
        ($this->beforeUse)();

        return $this->storage->getBag($name);
    }

    public function start(): bool
    {
        return $this->storage->start();
    }

    public function isStarted(): bool
    {
        return $this->storage->isStarted();
    }

    public function getId(): string
    {
        return $this->storage->getId();
    }

    public function setId(string $id): void
    {
        $this->storage->setId($id);
    }

    public function getName(): string
    {
        return $this->storage->getName();
    }

    public function setName(string $name): void
    {
        $this->storage->setName($name);
    }

    public function regenerate(bool $destroy = false, ?int $lifetime = null): bool
    {
        return $this->storage->regenerate($destroy, $lifetime);
    }

    public function save(): void
    {
        $this->storage->save();
    }

    public function clear(): void
    {
        $this->storage->clear();
    }

    public function registerBag(SessionBagInterface $bag): void
    {
        $this->storage->registerBag($bag);
    }

    public function getMetadataBag(): MetadataBag
    {
        return $this->storage->getMetadataBag();
    }
}
