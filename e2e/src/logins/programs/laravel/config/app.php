<?php
return [
    'name' => 'Shop',
    'env' => env('APP_ENV', 'local'),
    'key' => str_repeat('k', 32),
    'cipher' => 'AES-256-CBC',
    'url' => 'http://localhost',
    'locale' => 'en',
    'fallback_locale' => 'en',
    'providers' => Illuminate\Support\ServiceProvider::defaultProviders()->toArray(),
    'aliases' => Illuminate\Support\Facades\Facade::defaultAliases()->toArray(),
];
