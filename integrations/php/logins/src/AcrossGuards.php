<?php

declare(strict_types=1);

namespace Holdfast\Logins;

/**
 * @internal The part of `SessionLogins` for an impersonation in one guard by the user of another. Such a login
 * requires the other guard's records. The session keeps them in a field of its own.
 */
trait AcrossGuards
{
    /** @var array<string, list<Login>> by guard, the chains that this guard's impersonation requires */
    private array $required = [];
    /** @var list<Login> this guard's chain as another guard requires it. The return to its user resumes it. */
    private array $suspended = [];

    /** @return array<string, SessionLogins> the other guards of this request by name, whether logged in or not */
    protected function others(): array
    {
        return [];
    }

    /** Guards of the same kind have the same users, as when they share a model. */
    protected function kind(): string
    {
        return $this->name;
    }

    /** @return non-empty-list<SessionLogins> this guard, and then the others of its kind */
    protected function alike(): array
    {
        $isAlike = fn (SessionLogins $other) => $other->kind() === $this->kind();

        return [$this, ...array_values(array_filter($this->others(), $isAlike))];
    }

    /** @return array<string, mixed> what `storeRequirements` last wrote, in any guard */
    protected function requirements(): array
    {
        return [];
    }

    /** @param array<string, mixed> $requirements for one field of the session, which all guards share */
    protected function storeRequirements(array $requirements): void
    {
    }

    /** @return list<Login> the chain on which a login without proof depends, even if its records are gone */
    private function held(): array
    {
        return $this->chain ?: $this->suspended ?: $this->ended;
    }

    /** @return array<string, list<Login>> what a new login of this user requires if it has no proof */
    private function requiredFor(User $user): array
    {
        $required = $this->held() === [] ? [] : $this->required;
        foreach ($this->others() as $name => $other) {
            $chain = $other->held();
            $isSameUser = count($chain) === 1 && $user->is($chain[0]->owner()) && $other->kind() === $this->kind();
            // The other guard's impersonation may itself have begun in this guard.
            $isOwn = isset($other->required[$this->name]) && $this->held() !== [];
            if ($chain !== [] && !$isOwn && !($isSameUser && !$chain[0]->isImpersonation)) {
                $required = [$name => $chain] + $required + $other->required;
            }
        }

        return array_diff_key($required, [$this->name => true]);
    }

    private function isRequired(): bool
    {
        $requires = fn (SessionLogins $other) => $other->chain !== [] && isset($other->required[$this->name]);

        return array_filter($this->others(), $requires) !== [];
    }

    /**
     * Returns false if the chain depends on a login that cannot be checked, as when its guard no longer exists.
     *
     * @param list<Login> $chain
     */
    private function loadRequired(array $chain): bool
    {
        $stored = end($chain)->isImpersonation ? $this->requirements()[$this->name] ?? [] : [];
        $loginsOf = fn (array $claims) => array_map(fn (array $fields) => new Login(...$fields), $claims);
        $this->required = array_map($loginsOf, $stored);

        return $stored === [] ? !$chain[0]->isImpersonation : array_diff_key($stored, $this->others()) === [];
    }

    /** @param array<string, list<Login>> $required */
    private function saveRequired(array $required): void
    {
        $claimsOf = fn (array $chain) => array_map(fn (Login $login) => $login->fields(), $chain);
        $stored = $this->requirements();
        $wanted = array_filter(array_replace($stored, [$this->name => array_map($claimsOf, $required)]));
        if ($wanted !== $stored) {
            $this->storeRequirements($wanted);
        }
    }

    private function suspendRequired(): void
    {
        foreach ($this->required as $name => $chain) {
            $other = $this->others()[$name];
            $other->suspended = $chain;
            // That login may itself be an impersonation, which still requires its administrator after the return.
            if ($other->chain === []) {
                $other->loadRequired($chain);
            }
        }
    }

    /** Keeps the other guards' impersonations alive when a record of this guard has moved to a new secret. */
    private function replaceRequired(Login $old, Login $new): void
    {
        $stored = $this->requirements();
        foreach ($stored as $name => $chains) {
            $at = array_search($old->fields(), $chains[$this->name] ?? [], true);
            $other = $this->others()[$name] ?? null;
            if ($at === false || $other === null) {
                continue;
            }
            $stored[$name][$this->name][$at] = $new->fields();
            $this->storeRequirements($stored);
            if (isset($other->required[$this->name])) {
                $other->required[$this->name][$at] = $new;
            }
        }
    }

    /**
     * @param array<SessionLogins> $guards
     * @return list<array{Records, Login}> the logins on which the request depends in these guards
     */
    private static function callersIn(array $guards): array
    {
        $callersOf = fn (SessionLogins $guard) => $guard->callers($guard->held(), $guard->required);

        return array_merge(...array_map($callersOf, array_values($guards)));
    }

    /** @return list<array{Records, Login}> like `withRequired`, with each guard's records */
    private function callers(array $logins, array $required): array
    {
        return array_map(fn (array $one) => [$one[0]->records, $one[1]], [...$this->withRequired($logins, $required)]);
    }

    /**
     * @param list<Login> $logins of this guard
     * @param array<string, list<Login>> $required
     * @return iterable<array{SessionLogins, Login}> the required logins and then these, each with its guard
     */
    private function withRequired(array $logins, array $required): iterable
    {
        foreach ($required as $name => $chain) {
            foreach ($chain as $login) {
                yield [$this->others()[$name], $login];
            }
        }
        foreach ($logins as $login) {
            yield [$this, $login];
        }
    }
}
