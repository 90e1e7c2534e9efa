<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Stringable;
use Symfony\Component\HttpKernel\Exception\HttpException;

/** The part of `SessionLogins` with which an application lists and ends devices. */
trait DeviceCalls
{
    /**
     * @return list<Device> the user's devices, oldest first
     * @throws HttpException with the status 401 if nobody is logged in, as do the other methods on devices
     */
    public function devices(): array
    {
        return $this->records->list($this->current());
    }

    /** @return list<Device> any user's devices, as for an administrator's page. It needs no request. */
    public function devicesOf(mixed $user): array
    {
        return $this->records->list($this->idOf($user));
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
        $login = $this->confirmed();
        if (!$this->recheck($this->chain)) {
            throw new HttpException(401, 'This login has ended.');
        }
        $hasEnded = $this->records->endDevice($login->user, $id, $login);
        if ($id === $login->id()) {
            $this->forget();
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
        $user = $this->idOf($user);
        // The request may log in again afterwards, unless somebody else had already ended its login.
        $isOwn = in_array($user, array_column($this->chain, 'user'), true) && $this->recheck($this->chain);
        $count = $this->records->endAll($user, reason: $reason);
        if ($isOwn) {
            $this->forget();
        }

        return $count;
    }

    /** Returns null, and ends nothing, if this device's record is gone. */
    protected function renewAndEndOthers(string $reason = Reason::PASSWORD_CHANGE): ?int
    {
        $login = $this->current();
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

        return $this->records->endAll($login->user, $renewed, $reason);
    }

    private function confirmed(): Login
    {
        $login = $this->current();

        return $this->isConfirmed() ? $login : throw new HttpException(403, 'Confirm your password to end a device.');
    }
}
