<?php
// PHP's own sessions, which the recipe starts. Serves every path: php -S HOST:PORT sessions.php
ini_set('session.gc_maxlifetime', getenv('LIFETIME_S'));
require getcwd() . '/recipe.php';

[$what, $word] = explode('/', substr($_SERVER['REQUEST_URI'], 1)) + [1 => ''];
match ($what) {
    'login' => session_regenerate_id(true) && $_SESSION['user'] = $word,
    'keep' => $_SESSION['value'] = $word,
    'logout' => session_destroy(),
    'lock' => file_get_contents(getenv('HELD_URL')),
    '' => null,
};
session_write_close();
echo json_encode(['user' => $_SESSION['user'] ?? null, 'values' => [$_SESSION['value'] ?? null]]);
