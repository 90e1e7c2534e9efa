<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Holdfast\Logins\Login;
use Holdfast\Logins\Reason;
use Symfony\Component\Security\Core\Authentication\Token\TokenInterface;
use Symfony\Component\Security\Core\Exception\UserNotFoundException;
use Symfony\Component\Security\Core\User\UserInterface;

/** @internal The part of `FirewallLogins` for a new password or ID of the request's own account. */
trait AccountChanges
{
    /** The user of the request's token, whom the application may change without saving her. */
    private ?UserInterface $account = null;
    /** That user as a session has her, by which her provider can load her again. */
    private ?UserInterface $storedAccount = null;
    /** What is known to be saved of that user. */
    private ?Credentials $credentials = null;
    private bool $hasFoundAnotherId = false;

    /**
     * @internal The firewall has loaded the session's user again. Symfony keeps an `EquatableInterface` user logged in
     * after a new identifier, but a deletion by that one would have missed this login's record.
     * @throws UserNotFoundException which makes the firewall drop its token, unless another provider has the user
     */
    public function refreshed(UserInterface $stored, UserInterface $user): void
    {
        if ($this->ids->ofUser($user) !== $this->ids->ofStored($stored, array_column($this->chain, 'user'))) {
            $this->hasFoundAnotherId = true;
            throw new UserNotFoundException("Holdfast refused the session, because its user's ID has changed.");
        }
        [$this->account, $this->storedAccount] = [$user, $stored];
        $this->credentials = Credentials::of($user, $this->ids);
    }

    /**
     * @internal Ends the logins of an account that has a new password or ID. The request's own login is replaced.
     * @param ?Credentials $after is null if the account is deleted
     */
    public function accountChanged(Credentials $before, ?Credentials $after): void
    {
        $isRenamed = $after?->id !== $before->id;
        $hasNewPassword = $after !== null && !$after->hasPasswordOf($before);
        if ($after?->id !== null && $isRenamed && $this->isOwn($before->id)) {
            $this->moveTo($after->id);
        }
        $isKept = $after?->id !== null && $this->isOwn($after->id)
            && (!$hasNewPassword || $this->renewAndEndOthers() !== null);
        if ($isKept || $this->credentials?->id === $before->id) {
            $this->credentials = $after;
        }
        if ($isRenamed || !$isKept) {
            $this->endAll($before->id, match (true) {
                $after === null => Reason::ACCOUNT_DELETED,
                $hasNewPassword => Reason::PASSWORD_CHANGE,
                default => Reason::APPLICATION,
            });
        }
    }

    private function noteAccount(UserInterface $user): void
    {
        [$this->account, $this->storedAccount] = [$user, unserialize(serialize($user))];
        $this->credentials = Credentials::of($user, $this->ids);
    }

    /** A form can write anybody's identifier into the request's user, so a new one counts only once it is saved. */
    private function idOfToken(TokenInterface $token): string
    {
        return $this->hasAccount($token) ? $this->credentials->id : $this->ids->ofToken($token);
    }

    private function hasAccount(TokenInterface $token): bool
    {
        return $token->getUser() === $this->account && $this->credentials?->id !== null;
    }

    /** Acts on what the request has saved of its own user. This needs no hook, so it also works without Doctrine. */
    private function followAccount(): void
    {
        $before = $this->credentials;
        if ($before?->id === null) {
            return;
        }
        // The token may have a new object for the same account, or be gone because the request has ended its login.
        $token = $this->savesToken() ? $this->session->currentToken() : null;
        $isInToken = $token?->getUser() !== null && $this->idOfToken($token) === $before->id;
        $user = $isInToken ? $token->getUser() : $this->account;
        $current = Credentials::of($user, $this->ids);
        if ($current->equals($before)) {
            return;
        }
        $saved = $this->doctrine->savedFor($user) ?? $this->ids->reload($this->storedAccount, $user);
        // Somebody else's change is not this request's to act on.
        $hasSavedPassword = $saved?->hasPasswordOf($current) && !$current->hasPasswordOf($before);
        if ($hasSavedPassword || ($saved !== null && $saved->id === $current->id && $current->id !== $before->id)) {
            $this->accountChanged($before, $saved);
        }
        // The firewall would store the unsaved values in the session, and refuse them at the next request.
        $isUnsaved = $isInToken && $saved?->equals($current) === false;
        if ($isUnsaved && !$this->hasLoggedIn && $this->session->storedToken() !== null) {
            $this->session->keepStoredToken();
        }
    }

    private function isOwn(string $id): bool
    {
        if ($this->account === null || $this->isIgnored || !$this->isInUse() || $this->user() !== $id) {
            return false;
        }
        $this->start();

        return $this->user() === $id;
    }

    /** A record cannot change its user, so a new one replaces it, unless the login has ended. */
    private function moveTo(string $id): void
    {
        [$old, $request] = [$this->last(), $this->request()];
        $move = function (?int $rememberedFor) use ($id, $old, $request): void {
            $new = $this->records->create(
                new Login($id, isImpersonation: $old->isImpersonation),
                max($this->session->seconds(), $rememberedFor ?? 0),
                $request->headers->get('User-Agent'),
                $this->address(),
                account: fn () => $this->account,
                callers: [[$this->records, $old]],
                guards: $this->recordsAlike(),
            );
            if ($new !== null) {
                $this->chain = [...array_slice($this->chain, 0, -1), $new];
                $this->credentials = $this->credentials->withId($id);
                $this->save(true);
            }
        };
        $this->guarded(fn () => LoginCookie::withRememberMe($request, $move));
    }
}
