<?php
// An ordinary application, which knows nothing about Holdfast.
use Illuminate\Support\Facades\{Auth, Route};

Route::middleware('web')->group(function () {
    Route::get('/', fn () => ['user' => Auth::user()?->name]);
    Route::get('/register/{name}', fn (string $name) => ['id' => User::open(random_int(1, 2 ** 48), $name)->id]);
    Route::get('/login/{name}', fn (string $name) => abort_unless(
        Auth::attempt(['name' => $name, 'password' => request('password')], request()->boolean('remember')),
        401,
    ));
});
