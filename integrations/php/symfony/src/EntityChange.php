<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Doctrine\ORM\EntityManagerInterface;
use Doctrine\ORM\Mapping\ClassMetadata;
use LogicException;
use Stringable;
use Symfony\Component\Security\Core\User\UserInterface;

/** @internal A Doctrine entity's credentials before a change, and those that its database has afterwards. */
final class EntityChange
{
    public readonly Credentials $before;
    private readonly ClassMetadata $metadata;
    /** @var array<string, mixed> Doctrine removes these from an entity that it deletes. */
    private readonly array $primaryKey;

    /** @param array<string, mixed> $earlier the earlier values of the entity's fields */
    public function __construct(
        public readonly EntityManagerInterface $manager,
        public readonly UserInterface $user,
        private readonly UserIds $ids,
        array $earlier = [],
    ) {
        $this->metadata = $manager->getClassMetadata($user::class);
        $this->primaryKey = $this->metadata->getIdentifierValues($user);
        $this->before = $this->credentialsWith($earlier);
    }

    public function concernsCredentials(): bool
    {
        return !$this->before->equals($this->credentialsWith([]));
    }

    /** Asks the database, because Doctrine has no event for a commit or a rollback. Null if the account is gone. */
    public function saved(): ?Credentials
    {
        $query = $this->manager->createQueryBuilder()->select('account')->from($this->metadata->getName(), 'account');
        foreach ($this->primaryKey as $field => $value) {
            $type = $this->metadata->getTypeOfField($field);
            $query->andWhere("account.$field = :$field")->setParameter($field, $value, $type);
        }
        $row = $query->getQuery()->getArrayResult()[0] ?? null;

        return $row === null ? null : $this->credentialsWith($row);
    }

    /**
     * Only the entity's getters know which fields hold the credentials, so it gets these values for a moment.
     *
     * @param array<string, mixed> $values
     */
    private function credentialsWith(array $values): Credentials
    {
        $replaced = [];
        try {
            foreach (array_intersect_key($values, $this->metadata->fieldMappings) as $field => $value) {
                $current = $this->metadata->getFieldValue($this->user, $field);
                if (self::textOf($value) !== self::textOf($current) && $this->set($field, $value)) {
                    $replaced[$field] = $current;
                }
            }

            return Credentials::of($this->user, $this->ids);
        } finally {
            array_map($this->set(...), array_keys($replaced), $replaced);
        }
    }

    /** Returns false for a read-only field, which can differ from its column only in form. */
    private function set(string $field, mixed $value): bool
    {
        try {
            $this->metadata->setFieldValue($this->user, $field, $value);
        } catch (LogicException) {
            return false;
        }

        return true;
    }

    /** Null for a value that can be part of neither an ID nor a hash. */
    private static function textOf(mixed $value): ?string
    {
        return is_string($value) || is_int($value) || $value instanceof Stringable ? (string) $value : null;
    }
}
