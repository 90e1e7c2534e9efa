<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Illuminate\Session\CacheBasedSessionHandler;
use Throwable;

/** Laravel's Redis sessions, except that a deleted session's ID is never used again. */
final class SessionHandler extends CacheBasedSessionHandler
{
    /** Replaces an ID that has no session, because a policy would refuse to save it. */
    public function read($sessionId): string
    {
        $data = (string) $this->getCache()->get($sessionId, '');
        if ($data === '' && $sessionId === session()->getId()) {
            session()->setId(null);
        }

        return $data;
    }

    /** If the deletion at a login fails, Laravel saves the login under the earlier ID, which allows fixation. */
    public function destroy($sessionId): bool
    {
        try {
            return parent::destroy($sessionId);
        } catch (Throwable $error) {
            if ($sessionId === session()->getId()) {
                session()->flush();
            }
            throw $error;
        }
    }
}
