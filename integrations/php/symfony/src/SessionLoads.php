<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Closure;
use Symfony\Component\HttpFoundation\Request;
use Symfony\Component\HttpFoundation\RequestStack;
use Symfony\Component\HttpFoundation\Session\Storage\SessionStorageFactoryInterface;
use Symfony\Component\HttpFoundation\Session\Storage\SessionStorageInterface;
use WeakMap;

/** @internal Decorates the sessions' storage, so that a route without a firewall is checked if it uses a session. */
final class SessionLoads implements SessionStorageFactoryInterface
{
    /** @var WeakMap<Request, Closure> */
    private WeakMap $listeners;

    public function __construct(
        private readonly SessionStorageFactoryInterface $factory,
        private readonly RequestStack $requests,
    ) {
        $this->listeners = new WeakMap();
    }

    /** Calls the listener once, before the request's session is next used, unless that is after the request. */
    public function beforeUse(Request $request, Closure $listener): void
    {
        $this->listeners[$request] = $listener;
    }

    public function createStorage(?Request $request): SessionStorageInterface
    {
        $storage = $this->factory->createStorage($request);

        return $request === null ? $storage : new ObservedStorage($storage, function () use ($request, $storage): void {
            $listener = $request === $this->requests->getMainRequest() ? $this->listeners[$request] ?? null : null;
            // Code that reads other people's sessions makes a storage of its own, with another ID.
            if ($listener !== null && $request->getSession()->getId() === $storage->getId()) {
                unset($this->listeners[$request]);
                $listener();
            }
        });
    }
}
