<?php

declare(strict_types=1);

namespace Holdfast\Logins;

interface Connection
{
    /**
     * Sends the commands, and returns their replies, with null for nil.
     *
     * @param list<string> ...$commands
     * @return list<mixed>
     * @throws LoginsException if any of them fails
     */
    public function send(array ...$commands): array;
}
