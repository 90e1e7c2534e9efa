<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use Symfony\Component\HttpKernel\Exception\HttpException;

/** @internal The part of `SessionLogins` that admits or refuses a request. */
trait Checks
{
    /** @var array<string, bool> the replies of this request's checks */
    private array $checked = [];

    /**
     * Checks the logins of a session.
     *
     * @param ?array<string, mixed> $state what `store` wrote
     * @param Login ...$found the users that the framework has in the session, without secrets
     */
    protected function admitSession(?array $state, Login ...$found): bool
    {
        $chain = array_map(fn (array $fields) => new Login(...$fields), $state['chain'] ?? []);
        if ($chain === [] || end($chain)->user !== end($found)->user) {
            // A test helper's login stands for a fresh one.
            return $this->admit($found, $this->records->isStandIn() ? time() : 0);
        }
        if (end($chain)->place !== end($found)->place) {
            // The refusal takes the browser's secrets, so no list may go on showing these logins.
            foreach (array_filter($chain, fn (Login $login) => $login->secret !== null) as $login) {
                $this->guarded(fn () => $this->records->end($login, Reason::APPLICATION));
            }
            $this->refuse(end($chain), "it belongs to another tenant's database");

            return false;
        }
        $this->coveredTtl = $state['ttl'] ?? 0;

        return $this->admit($chain, $state['authenticatedAt']);
    }

    /**
     * Checks the login of a "remember me" cookie.
     *
     * @param int $ttl the seconds for which the framework keeps an idle session, which such a login outlasts
     */
    protected function admitRemembered(User|string $user, string $cookie, int $ttl = 0): bool
    {
        $user = User::from($user);
        $secret = $this->request()->cookies->all()[$cookie] ?? null;
        $this->coveredTtl = $ttl;

        return $this->admit([new Login($user->id, is_string($secret) ? $secret : null, place: $user->place)], 0);
    }

    /** @param non-empty-list<Login> $chain */
    private function admit(array $chain, int $authenticatedAt): bool
    {
        if (!$this->loadRequired($chain)) {
            $this->endImpersonation($chain);
            $this->refuse($chain[0], "its administrator's login cannot be checked");

            return false;
        }
        $logins = [...$this->withRequired($chain, $this->required)];
        foreach ($logins as [$guard, $login]) {
            $check = fn () => $guard->exists($login, $login === end($chain));
            if (!($guard->checked["$login->place:{$login->id()}$login->user"] ??= $this->guarded($check))) {
                $this->endImpersonation($chain);
                $this->refuse($login);

                return false;
            }
        }
        [$this->chain, $this->authenticatedAt] = [$chain, $authenticatedAt];
        $this->impersonators = array_slice($logins, 0, -1);
        $this->suspendRequired();

        return true;
    }

    private function chainExists(): bool
    {
        $exists = fn (array $one) => $one[0]->exists($one[1]);

        return !in_array(false, array_map($exists, [...$this->withRequired($this->chain, $this->required)]), true);
    }

    /**
     * Refuses a request whose login has ended since its check.
     *
     * @param list<Login> $chain this guard's logins, which only credentials can now replace
     */
    private function refuseRunning(array $chain, ?Login $refused = null): void
    {
        $this->endImpersonation($chain);
        $this->ended = $chain;
        $this->refuse($refused ?? end($chain));
    }

    private static function hasEnded(): HttpException
    {
        return new HttpException(401, 'This login has ended.');
    }

    /** Only the last login gets the address, because an impersonation may be another person on the same browser. */
    private function exists(Login $login, bool $isLast = false): bool
    {
        $ttl = $login->secret !== null && !$login->isImpersonation ? $this->createdFor : null;
        $isLast = $isLast && array_column($this->requirements(), $this->name) === [];

        return $this->records->check($login, $ttl, $isLast ? $this->address() : null, !$this->renewsSession());
    }

    /**
     * Ends the records of an impersonation that is about to leave the session, and those that it requires in other
     * guards. It spares the ones that the browser can still present.
     *
     * @param list<Login> $chain this guard's logins
     */
    private function endImpersonation(array $chain): void
    {
        if ($chain === [] || !end($chain)->isImpersonation) {
            return;
        }
        $required = array_intersect_key($this->required, $this->others());
        $lost = [];
        foreach ($this->withRequired($chain, $required) as [$guard, $login]) {
            $isKept = ($guard !== $this && $guard->holds($login, $this->name))
                || (!$login->isImpersonation && $guard->isRemembered(afterClearing: $guard === $this));
            if ($login->secret !== null && !$isKept) {
                $lost[] = [$guard->records, $login];
            }
        }
        $this->guarded(fn () => $this->records->abandon($lost));
    }

    /** Whether the session has this login of this guard, or another guard than the leaving one requires it. */
    private function holds(Login $login, string $leaving): bool
    {
        $required = array_column(array_diff_key($this->requirements(), [$leaving => true]), $this->name);
        $stored = array_merge($this->storedState()['chain'] ?? [], ...$required);
        $logins = [...$this->chain, ...array_map(fn (array $fields) => new Login(...$fields), $stored)];

        return in_array($login->secret, array_column($logins, 'secret'), true);
    }

    private function refuse(Login $login, ?string $reason = null): void
    {
        $reason ??= $login->secret === null ? 'it is from before the package was installed' : 'it has ended or expired';
        $user = json_encode($login->user, JSON_INVALID_UTF8_SUBSTITUTE);
        $this->logger->warning("Holdfast: refused a login of user $user: $reason.");
        $this->ended = $this->chain ?: $this->ended;
        $this->forget();
    }
}
