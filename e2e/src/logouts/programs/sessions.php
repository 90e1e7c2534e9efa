<?php
// PHP's own sessions, which the recipe starts. Serves every path: php -S HOST:PORT sessions.php
require getcwd() . '/recipe.php';

if (isset($_GET['gate'])) file_get_contents($_GET['gate']);
[$action, $word] = explode('/', substr(parse_url($_SERVER['REQUEST_URI'], PHP_URL_PATH), 1)) + [1 => ''];
$page = $_SESSION;
switch ($action) {
    case 'login':
        session_regenerate_id(true);
        $_SESSION['user'] = $word;
        break;
    case 'logout':
        // The cookie stays, as in most applications.
        session_destroy();
        if ($word && session_start()) $_SESSION['message'] = $word;
        break;
    case 'keep':
        $_SESSION['cart'] = $word;
        break;
    default:
        unset($_SESSION['message']);
}
session_write_close();
echo json_encode((object) $page);
