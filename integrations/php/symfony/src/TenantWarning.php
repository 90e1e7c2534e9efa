<?php

declare(strict_types=1);

namespace Holdfast\Symfony;

use Psr\Log\LoggerInterface;
use Symfony\Component\HttpKernel\CacheWarmer\CacheWarmerInterface;

/** @internal Reports a bundle for tenants without `holdfast.user`, whenever the container is built. */
final class TenantWarning implements CacheWarmerInterface
{
    public function __construct(private readonly LoggerInterface $logger, private readonly string $bundle)
    {
    }

    public function isOptional(): bool
    {
        return false;
    }

    public function warmUp(string $cacheDir, ?string $buildDir = null): array
    {
        $this->logger->warning("Holdfast: $this->bundle is installed, but holdfast.user is not set. Users of two "
            . "tenants who have the same identifier will see and end each other's devices.");

        return [];
    }
}
