<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use DateTimeImmutable;

/** One of a user's logins. Its label, agent and address can be empty, and a page must escape them. */
final class Device
{
    /**
     * @param string $id is no credential, so a page may show it
     * @param 'device'|'impersonation'|'transition'|'token' $kind `transition` is all logins from before the package
     * @param string $label such as `Firefox on Windows`, or a token's name
     * @param string $agent the `User-Agent` header of the login
     * @param bool $isPending the client has made no request since its login, as is usual for a script
     * @param bool $isMachine the application has marked the login as a machine's, so the limit does not count it
     * @param int $count the number of pending logins, or of machines, with this agent and address
     * @param list<string> $addresses the last addresses that it was used from, the newest first
     */
    public function __construct(
        public readonly string $id,
        public readonly string $kind,
        public readonly string $label,
        public readonly string $agent,
        public readonly string $address,
        public readonly DateTimeImmutable $createdAt,
        public readonly DateTimeImmutable $lastUsedAt,
        public readonly bool $isCurrent,
        public readonly bool $isPending = false,
        public readonly bool $isMachine = false,
        public readonly int $count = 1,
        public readonly array $addresses = [],
    ) {
    }

    /** @internal Reads a row of SESSION.DEVICES. */
    public static function fromRow(array $row): self
    {
        [$id, $kind, $state, $isCurrent, $count, $created, $used, $label, $agent, $address, $addresses] = $row;
        $time = fn (int $ms) => (new DateTimeImmutable())->setTimestamp(intdiv($ms, 1000));
        $rest = [$isCurrent === 1, $state === 'pending', $state === 'machine', $count, $addresses];

        return new self($id, $kind, $label, $agent, $address, $time($created), $time($used), ...$rest);
    }
}
