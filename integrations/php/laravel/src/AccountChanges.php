<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Holdfast\Logins\Reason;
use Holdfast\Logins\User;
use Illuminate\Contracts\Auth\Authenticatable;

/** @internal The part of `GuardLogins` that ends logins after a new password, or with their account. */
trait AccountChanges
{
    /** @var list<User> the users whose accounts this request has deleted */
    private array $deleted = [];
    /** @var list<User> the session's user, once for each new hash of the password that Eloquent has saved */
    private array $changed = [];

    /** @internal If this request is one of the user's devices, `settle` spares it, and ends the others. */
    public function passwordWasSaved(User $user, string $id): void
    {
        foreach ($this->guards->isServing() ? $this->alike() : [] as $guard) {
            if ($guard->id === $id && $guard->loginOf($user) !== null) {
                $guard->changed[] = $user;

                return;
            }
        }
        $this->endAll($user, Reason::PASSWORD_CHANGE);
    }

    /** @internal In a request, the logins end with it, because it may yet log another user in. */
    public function accountWasDeleted(Authenticatable $account): void
    {
        $user = $this->identify($account);
        $this->guards->isServing() ? $this->deleted[] = $user : $this->endLogins($user, Reason::ACCOUNT_DELETED);
    }

    /** Ends the user's other devices, or all of them if the request has since logged out or failed. */
    private function followNewPassword(): void
    {
        $user = !$this->hasFailed && session()->has($this->guard->getName()) ? $this->owner() : null;
        $changed = array_splice($this->changed, 0);
        $former = array_filter($changed, fn (User $one) => !$one->is($user));
        foreach ($former as $one) {
            $this->endLogins($one, Reason::PASSWORD_CHANGE);
        }
        if ($user !== null && ($former !== $changed || $this->password->hasChanged($this->id))) {
            $this->renewAndEndOthers() ?? $this->endLogins($user, Reason::PASSWORD_CHANGE);
        }
    }

    private function followDeletions(): void
    {
        foreach (array_splice($this->deleted, 0) as $user) {
            rescue(fn () => $this->endLogins($user, Reason::ACCOUNT_DELETED));
        }
    }

    /** A guest's record is spared for the login that has replaced the guest without proof, and so depends on it. */
    private function endLogins(User $user, string $reason): void
    {
        foreach ($this->alike() as $guard) {
            $isReplaced = $user->indexIn($guard->chain) === 0 && !$user->is($guard->owner());
            $guard->records->endAll($user, $isReplaced ? $guard->chain[0] : null, $reason);
        }
    }

    /** `Auth::logoutOtherDevices()` has checked the password, and rehashed it. An earlier new hash was a change. */
    private function loggedOutOthers(): void
    {
        $this->password->reset();
        if (session()->has($this->guard->getName()) && !$this->basic->isRepeated()) {
            $saves = array_merge(...array_map(fn (self $guard) => array_splice($guard->changed, 0), $this->alike()));
            $own = array_filter($saves, fn (User $user) => $user->is($this->owner()));
            [$rest, $isChange] = [array_values(array_diff_key($saves, $own)), count($own) > 1];
            // If this login has ended, `settle` must still follow the change.
            $this->changed = $isChange ? $saves : $rest;
            $this->confirm();
            $this->renewAndEndOthers($isChange ? Reason::PASSWORD_CHANGE : Reason::OTHER_DEVICE)
                ?? abort(401, 'This login has ended.');
            $this->changed = $rest;
        }
    }
}
