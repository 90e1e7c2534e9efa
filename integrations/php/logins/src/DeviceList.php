<?php

declare(strict_types=1);

namespace Holdfast\Logins;

use DateTimeImmutable;

/** @internal A user's devices. Pending logins with the same agent and address are folded, and so are machines. */
final class DeviceList
{
    /** @var array<string, non-empty-list<array<string, mixed>>> the records of each device, oldest first */
    private array $groups = [];

    /**
     * @param list<list<mixed>> $rows the reply to SESSION.LIST
     * @param string $prefix precedes the ID in each key
     * @param ?string $currentId names the request's own record, which is always a device by itself
     */
    public function __construct(array $rows, string $prefix, private readonly ?string $currentId)
    {
        foreach ($rows as $row) {
            [$key, $created, $used, $value, $label, $state, $addresses] = $row;
            $id = substr($key, strlen($prefix));
            $details = json_decode((string) $value, true);
            $text = fn (string $name) => is_string($details[$name] ?? null) ? $details[$name] : '';
            [$agent, $address] = [$text('agent'), $text('address')];
            $name = $state && $id !== $currentId ? json_encode([$state, $agent, $address]) : $key;
            $older = $this->groups[$name] ?? [];
            unset($this->groups[$name]);
            $record = compact('id', 'created', 'used', 'label', 'state', 'agent', 'address', 'addresses');
            $this->groups[$name] = [...$older, $record];
        }
    }

    /** @return list<Device> each with the ID and the times of its newest record */
    public function devices(): array
    {
        $time = fn (int $ms) => (new DateTimeImmutable())->setTimestamp(intdiv($ms, 1000));
        $devices = [];
        foreach ($this->groups as $records) {
            $newest = end($records);
            $kind = ['t' => 'transition', 'i' => 'impersonation'][substr($newest['id'], 0, 1)] ?? 'device';
            $isCurrent = $newest['id'] === $this->currentId;
            // Every account has a transition record, even if it has no earlier login.
            if ($kind === 'transition' && $newest['used'] <= $newest['created'] && !$isCurrent) {
                continue;
            }
            $devices[] = new Device(
                $newest['id'],
                $kind,
                (string) $newest['label'],
                $newest['agent'],
                $newest['address'],
                $time($newest['created']),
                $time($newest['used']),
                $isCurrent,
                $newest['state'] === 'pending',
                $newest['state'] === 'machine',
                count($records),
                $newest['addresses'] ?: array_filter([$newest['address']]),
            );
        }

        return $devices;
    }

    /** @return list<string> the IDs of all records of the device that has this record, if there is one */
    public function idsWith(string $id): array
    {
        foreach ($this->groups as $records) {
            if (in_array($id, $ids = array_column($records, 'id'), true)) {
                return $ids;
            }
        }

        return [];
    }
}
