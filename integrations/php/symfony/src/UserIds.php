<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Closure;
use Holdfast\Logins\Login;
use Holdfast\Logins\Records;
use Symfony\Component\Security\Core\Authentication\Token\SwitchUserToken;
use Symfony\Component\Security\Core\Authentication\Token\TokenInterface;
use Symfony\Component\Security\Core\Exception\UserNotFoundException;
use Symfony\Component\Security\Core\User\UserInterface;
use Symfony\Component\Security\Core\User\UserProviderInterface;
use Throwable;

/** @internal The IDs that records carry: the identifiers, or the results of `holdfast.user`. */
final class UserIds
{
    /** @param Closure(): ?UserProviderInterface $provider */
    public function __construct(private readonly Records $records, private readonly Closure $provider)
    {
    }

    public function ofUser(UserInterface $user): string
    {
        return $this->records->userOf($user, $user->getUserIdentifier());
    }

    public function ofToken(TokenInterface $token): string
    {
        return $this->records->userOf($token->getUser(), $token->getUserIdentifier());
    }

    /**
     * A user from the session may lack fields that the function needs. So it is loaded again, unless its ID is one that
     * the session is known to have.
     *
     * @param list<string> $known
     */
    public function ofStored(UserInterface $user, array $known): string
    {
        try {
            if (in_array($id = @$this->ofUser($user), $known, true) || !$this->records->hasUserFunction()) {
                return $id;
            }
        } catch (Throwable) {
            // An error that the complete user also causes is thrown below.
        }
        try {
            return $this->ofUser(($this->provider)()?->refreshUser($user) ?? $user);
        } catch (UserNotFoundException) {
            // The account is gone, so the firewall will drop this token.
            return $known === [] ? $user->getUserIdentifier() : end($known);
        }
    }

    /**
     * What the provider has for a user whom the request has changed. Null if the account is gone.
     *
     * @param UserInterface $earlier goes first, because an unsaved identifier may be another account's
     */
    public function reload(UserInterface $earlier, UserInterface $changed): ?Credentials
    {
        // Doctrine's provider throws for an entity that has been deleted, since that has lost its primary key.
        $isRenamed = $changed->getUserIdentifier() !== $earlier->getUserIdentifier();
        foreach ($isRenamed ? [$earlier, $changed] : [$earlier] as $user) {
            try {
                $saved = ($this->provider)()?->refreshUser($user) ?? $changed;
            } catch (UserNotFoundException) {
                continue;
            }
            // A provider that keeps its users in memory returns the changed object, whether it is saved or not.
            $isInDoubt = $saved === $changed && $isRenamed;

            return Credentials::of($isInDoubt && !$this->isFoundByIdentifier($changed) ? $earlier : $saved, $this);
        }

        return null;
    }

    /**
     * @param list<string> $known
     * @return non-empty-list<Login> the token's user, after any users who impersonate it
     */
    public function loginsOf(TokenInterface $token, array $known): array
    {
        $original = $token instanceof SwitchUserToken ? $this->loginsOf($token->getOriginalToken(), $known) : [];
        $hasFunction = $this->records->hasUserFunction();
        $id = $hasFunction ? $this->ofStored($token->getUser(), $known) : $token->getUserIdentifier();

        return [...$original, new Login($id, isImpersonation: $original !== [])];
    }

    private function isFoundByIdentifier(UserInterface $user): bool
    {
        try {
            return ($this->provider)()?->loadUserByIdentifier($user->getUserIdentifier()) === $user;
        } catch (UserNotFoundException) {
            return false;
        }
    }
}
