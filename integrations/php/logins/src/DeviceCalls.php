<?php

declare(strict_types=1);

namespace Holdfast\Logins;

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

        return $this->records->list($user, $this->recordsAlike(), self::callersIn($this->guardsOf($user)));
    }

    /** @return list<Device> any user's devices, as for an administrator's page. It needs no request. */
    public function devicesOf(mixed $user): array
    {
        return $this->records->list($this->identify($user), $this->recordsAlike());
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
        $user = $this->confirmed()->owner();
        $guards = $this->guardsOf($user);
        $count = $this->records->endDevice($user, (string) $id, $this->recordsAlike(), self::callersIn($guards));
        if ($count === null) {
            self::refuseAll($guards);
            throw self::hasEnded();
        }
        foreach ($guards as $guard) {
            if ((string) $id === $guard->last()->id()) {
                $guard->leave();
            }
        }

        return $count > 0;
    }

    /** Ends the other devices, and returns their number. This one gets new cookies, since a thief may have a copy. */
    public function endOthers(): int
    {
        $this->confirmed();

        return $this->renewAndEndOthers(Reason::OTHER_DEVICE) ?? throw self::hasEnded();
    }

    /** Ends all logins of any user, and returns their number. It needs no request. */
    public function endAll(mixed $user, string $reason = Reason::APPLICATION): int
    {
        $user = $this->identify($user);
        $count = 0;
        foreach ($this->alike() as $guard) {
            // The request may log in again afterwards, unless somebody else had already ended its login.
            $isOwn = $user->indexIn($guard->chain) !== null;
            $isLive = $isOwn && $guard->chainExists();
            $count += $guard->records->endAll($user, reason: $reason);
            if ($isOwn) {
                $isLive ? $guard->leave() : $guard->refuseRunning($guard->chain);
            }
        }

        return $count;
    }

    /** Keeps this device's logins in all guards. If one of them has ended, it refuses the request, and returns null. */
    protected function renewAndEndOthers(string $reason = Reason::PASSWORD_CHANGE): ?int
    {
        $user = $this->current()->owner();
        [$guards, $alike] = [$this->guardsOf($user), $this->recordsAlike()];
        $callers = self::callersIn($guards);
        $move = fn (SessionLogins $guard) => [$guard->records, $guard->last(), $guard->last()->withNewSecret()];
        $moves = array_map($move, $guards);
        $count = $this->records->endOthers($user, $alike, $callers, $moves, $reason);
        if ($count === null) {
            self::refuseAll($guards, array_column($moves, 2));

            return null;
        }
        foreach ($guards as $at => $guard) {
            $guard->replaceLast($moves[$at][2]);
        }
        // The user can also be behind her own impersonation. That record has kept its secret, which a thief may have.
        foreach ($callers as [$records, $login]) {
            $hasMoved = in_array($login->id(), array_map(fn (array $one) => $one[1]->id(), $moves), true);
            if (!$hasMoved && $user->is($login->owner()) && in_array($records, $alike, true)) {
                $count += (int) $records->end($login, $reason);
            }
        }

        return $count;
    }

    /** This guard's login in the request, if it is this user's. */
    protected function loginOf(User $user): ?Login
    {
        $this->start();

        return $user->is($this->owner()) ? $this->last() : null;
    }

    /** @return list<SessionLogins> the guards of this kind in which the request is logged in as this user */
    private function guardsOf(User $user): array
    {
        return array_values(array_filter($this->alike(), fn (SessionLogins $one) => $one->loginOf($user) !== null));
    }

    /**
     * Logs the request out of these guards, because one of their records is gone. The others must not stay listed.
     *
     * @param list<SessionLogins> $guards
     * @param list<Login> $renewed each guard's login under a new secret, to which its record may have moved
     */
    private static function refuseAll(array $guards, array $renewed = []): void
    {
        foreach (count($guards) > 1 ? $guards : [] as $at => $guard) {
            foreach ([$guard->chain[0], $renewed[$at] ?? null] as $login) {
                if ($login?->secret !== null) {
                    $guard->records->end($login, Reason::APPLICATION);
                }
            }
        }
        foreach ($guards as $guard) {
            $guard->refuseRunning($guard->chain);
        }
    }

    /** Logs the request out after it has ended a record of its own. */
    private function leave(): void
    {
        $this->endImpersonation($this->chain);
        $this->forget();
    }

    /**
     * @internal
     * @return list<Records> those of all guards with this guard's users
     */
    public function recordsAlike(): array
    {
        return array_map(fn (SessionLogins $guard) => $guard->records, $this->alike());
    }

    private function replaceLast(Login $renewed): void
    {
        [$login] = array_splice($this->chain, -1, 1, [$renewed]);
        $this->save(true);
        $this->replaceRequired($login, $renewed);
    }

    private function confirmed(): Login
    {
        $login = $this->current();

        return $this->isConfirmed() ? $login : throw new HttpException(403, 'Confirm your password to end a device.');
    }
}
