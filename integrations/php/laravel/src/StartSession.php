<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Closure;
use Illuminate\Http\Request;
use Illuminate\Session\Middleware\StartSession as LaravelStartSession;

/** Takes the place of Laravel's middleware, so that logins are checked wherever a route loads the session. */
class StartSession extends LaravelStartSession
{
    /** @return mixed a declared type would break the subclasses that copy Laravel's signature */
    public function handle($request, Closure $next)
    {
        return parent::handle($request, fn (Request $request) => config('holdfast.logins') && $request->hasSession()
            ? app(Guards::class)->around($request, $next)
            : $next($request));
    }
}
