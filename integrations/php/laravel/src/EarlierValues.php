<?php

declare(strict_types=1);

namespace Holdfast\Laravel;

use Illuminate\Support\Arr;

/** @internal What a session had when the request began. After an impersonation, that can name the administrator. */
final class EarlierValues
{
    /** A page's CSRF token, the flash, and the page to which a login leads. */
    private const KEPT = ['_token', '_flash', 'url.intended'];

    /** @param array<mixed> $values */
    public function __construct(private array $values)
    {
    }

    /**
     * Removes them from the session, once. What the request has written stays.
     *
     * @param list<string> $kept further fields that stay
     */
    public function discard(array $kept): void
    {
        $flashed = [...session('_flash.old', []), ...session('_flash.new', [])];
        $rest = self::without(session()->all(), Arr::except($this->values, [...self::KEPT, ...$flashed, ...$kept]));
        $this->values = [];
        session()->flush();
        session()->put($rest);
    }

    /**
     * @param array<mixed> $values
     * @param array<mixed> $earlier
     * @return array<mixed>
     */
    private static function without(array $values, array $earlier): array
    {
        foreach (array_intersect_key($earlier, $values) as $key => $value) {
            if ($values[$key] === $value) {
                unset($values[$key]);
            } elseif (is_array($value) && is_array($values[$key])) {
                $values[$key] = self::without($values[$key], $value);
            }
        }

        return $values;
    }
}
