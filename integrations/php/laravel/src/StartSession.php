<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Closure;
use Illuminate\Http\Request;
use Illuminate\Session\Middleware\StartSession as LaravelStartSession;

/** Takes the place of Laravel's middleware, so that logins are checked wherever a route loads the session. */
class StartSession extends LaravelStartSession
{
    protected function handleStatefulRequest(Request $request, $session, Closure $next): mixed
    {
        $checked = fn (Request $request) => app(Guards::class)->around($request, $next);

        return parent::handleStatefulRequest($request, $session, config('holdfast.logins') ? $checked : $next);
    }
}
