<?php

declare(strict_types=1);

namespace Holdfast\Logins;

/** Why a login has ended, as Holdfast's history shows it. */
final class Reason
{
    public const LOGOUT = 'logout';
    public const OTHER_DEVICE = 'other-device';
    public const PASSWORD_CHANGE = 'password-change';
    public const ACCOUNT_DELETED = 'account-deleted';
    public const REPLACED = 'replaced';
    public const IMPERSONATION_END = 'impersonation-end';
    public const APPLICATION = 'application';
}
