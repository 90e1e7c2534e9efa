<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Closure;
use Stringable;
use Symfony\Component\HttpKernel\Exception\HttpException;

/** The part of `SessionLogins` with which an application lists and ends devices, in all guards of the same users. */
trait DeviceCalls
{
    /**
     * @return list<Device> the user's devices, oldest first
     * @throws HttpException with the status 401 if nobody is logged in, as do the other methods on devices
     */
    public function devices(): array
    {
        $user = $this->current()->owner();

        return $this->listed(fn (SessionLogins $guard) => $guard->records->list($user, $guard->loginOf($user)));
    }

    /** @return list<Device> any user's devices, as for an administrator's page. It needs no request. */
    public function devicesOf(mixed $user): array
    {
        $user = $this->identify($user);

        return $this->listed(fn (SessionLogins $guard) => $guard->records->list($user));
    }

    /** Whether the user has authenticated in the last ten minutes, which `end` and `endOthers` require. */
    public function isConfirmed(): bool
    {
        return time() - $this->authenticatedAt < self::CONFIRMATION_SECONDS;
    }

    /** Call this when the user has entered the password again. */
    public function confirm(): void
    {
        $this->current();
        $this->authenticatedAt = time();
        $this->save(false);
    }

    /**
     * Ends one device, and returns whether the user had it.
     *
     * @throws HttpException with the status 403 unless `isConfirmed`, as does `endOthers`
     */
    public function end(string|Stringable $id): bool
    {
        $id = (string) $id;
        $user = $this->confirmed()->owner();
        if (!$this->recheck($this->chain)) {
            throw new HttpException(401, 'This login has ended.');
        }
        $hasEnded = false;
        foreach ($this->alike() as $guard) {
            $own = $guard->loginOf($user);
            $hasEnded = $guard->records->endDevice($user, $id, $own) || $hasEnded;
            if ($id === $own?->id()) {
                $guard->forget();
            }
        }

        return $hasEnded;
    }

    /** Ends the other devices, and returns their number. This one gets new cookies, since a thief may have a copy. */
    public function endOthers(): int
    {
        $this->confirmed();

        return $this->renewAndEndOthers(Reason::OTHER_DEVICE) ?? throw new HttpException(401, 'This login has ended.');
    }

    /** Ends all logins of any user, and returns their number. It needs no request. */
    public function endAll(mixed $user, string $reason = Reason::APPLICATION): int
    {
        $user = $this->identify($user);
        $count = 0;
        foreach ($this->alike() as $guard) {
            // The request may log in again afterwards, unless somebody else had already ended its login.
            $isOwn = $user->indexIn($guard->chain) !== null && $guard->recheck($guard->chain);
            $count += $guard->records->endAll($user, reason: $reason);
            if ($isOwn) {
                $guard->forget();
            }
        }

        return $count;
    }

    /** Returns null, and ends nothing, if this device's record is gone. It keeps its logins in the other guards. */
    protected function renewAndEndOthers(string $reason = Reason::PASSWORD_CHANGE): ?int
    {
        $user = $this->current()->owner();
        $renewed = $this->renew();
        if ($renewed === null) {
            return null;
        }
        $count = 0;
        foreach ($this->alike() as $guard) {
            $kept = $guard === $this ? $renewed : ($guard->loginOf($user) === null ? null : $guard->renew());
            $count += $guard->records->endAll($user, $kept, $reason);
        }

        return $count;
    }

    /** This guard's login in the request, if it is this user's. */
    protected function loginOf(User $user): ?Login
    {
        $this->start();

        return $user->is($this->owner()) ? $this->last() : null;
    }

    /** Moves the request's record to a new secret. Refuses the request, and returns null, if a record is gone. */
    private function renew(): ?Login
    {
        $login = $this->last();
        if (!$this->recheck(array_slice($this->chain, 0, -1))) {
            return null;
        }
        $renewed = $this->records->renew($login);
        if ($renewed === null) {
            $this->refuse($login);

            return null;
        }
        $this->chain = [...array_slice($this->chain, 0, -1), $renewed];
        $this->save(true);
        $this->replaceRequired($login, $renewed);

        return $renewed;
    }

    /**
     * @param Closure(SessionLogins): list<Device> $list
     * @return list<Device> oldest first
     */
    private function listed(Closure $list): array
    {
        $devices = array_merge(...array_map($list, $this->alike()));
        usort($devices, fn (Device $left, Device $right) => $left->createdAt <=> $right->createdAt);

        return $devices;
    }

    private function confirmed(): Login
    {
        $login = $this->current();

        return $this->isConfirmed() ? $login : throw new HttpException(403, 'Confirm your password to end a device.');
    }
}
